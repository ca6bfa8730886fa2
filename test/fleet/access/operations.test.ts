/** @module-tag linux */
import { operatedTasks, testTasks } from './tasks.suite.ts'

// Each task once, and each driver on gateways. The release tier runs every task through every driver, also with curl, in both setups.
const DRIVERS = ['command line', 'plugin', 'library'] as const

const tasks = operatedTasks((index) => DRIVERS[index % DRIVERS.length])

testTasks('gateways', tasks.slice(-DRIVERS.length))
testTasks('standalone', tasks.slice(0, -DRIVERS.length))
