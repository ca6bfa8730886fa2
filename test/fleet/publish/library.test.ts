/** The backend library at a gateway. */
import { onTestFinished } from 'vitest'
import { ownIdsSuite } from '../../integration/backend-library/own-ids.suite.ts'
import type { Directives } from '../../support/core/settings.ts'
import { Node } from '../../support/topologies/node.ts'
import { gatewayOn } from '../../support/upstream/gateway-on.ts'

async function startUpstream(): Promise<{ readonly url: string }> {
  const node = await Node.start()
  onTestFinished(() => node.stop())
  return { url: `redis://127.0.0.1:${node.port}` }
}

ownIdsSuite(async (directives: Directives) => gatewayOn(await startUpstream(), directives))
