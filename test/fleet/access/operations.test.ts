/** @module-tag linux */
import { operatedTasks, testTasks } from './tasks.suite.ts'

// Each task once. The release tier runs every task through every driver, also with curl and standalone.
const DRIVERS = ['command line', 'plugin', 'library'] as const

testTasks(
  'gateways',
  operatedTasks((index) => DRIVERS[index % DRIVERS.length]),
)
