import { describe } from 'vitest'
import { testPresenceStore } from '../../integration/presence/stores.suite.ts'
import { inUpstream } from '../../support/deployments.ts'

describe('presence in the upstream', () => {
  testPresenceStore(inUpstream)
})
