import { testOperations } from './operations.suite.ts'

testOperations(async () => [{}])
