import { describe } from 'vitest'
import { inMemory } from '../../support/deployments.ts'
import { testHistoryStore } from './stores.suite.ts'

describe('history in memory', () => {
  testHistoryStore(inMemory)
})
