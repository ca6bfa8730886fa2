/** @module-tag linux */
import { operatedTasks, testTasks } from './tasks.suite.ts'
import { variants } from '../../support/variants.ts'

// The gate has one task for each driver. The release tier runs every task through every driver, also with curl, in both setups.
const DRIVERS = ['command line', 'plugin', 'library'] as const

testTasks(
  'gateways',
  variants(
    operatedTasks((index) => DRIVERS[index % DRIVERS.length]),
    (_, at) => at >= 5,
  ),
)
