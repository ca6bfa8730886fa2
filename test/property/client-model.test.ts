import fc from 'fast-check'
import { onTestFinished, test } from 'vitest'
import { opener } from '../../web/client/fallback/event-socket.ts'
import { connect } from '../../web/client/index.ts'
import { scaled } from '../support/model/scale.ts'
import { openerOf } from '../unit/web/client/support/fake-tabs.ts'
import { contract } from './client-model/property.ts'
import { startStage } from './client-model/stage.ts'

// The long form is `npm run chaos -- client`.
test('the client keeps its contract over WebSockets, event streams and shared tabs', async () => {
  const stage = await startStage()
  onTestFinished(() => stage.stop())
  const property = contract(stage, { connect, opener, openerOf })
  await fc.assert(property, { numRuns: scaled(40), endOnFailure: true })
})
