import { describe } from 'vitest'
import { inMemory } from '../../support/deployments.ts'
import { testPresenceStore } from './stores.suite.ts'

describe('presence in memory', () => {
  testPresenceStore(inMemory)
})
