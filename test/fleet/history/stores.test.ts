import { describe } from 'vitest'
import { testHistoryStore } from '../../integration/history/stores.suite.ts'
import { inUpstream } from '../../support/deployments.ts'

describe('history in the upstream', () => {
  testHistoryStore(inUpstream)
})
