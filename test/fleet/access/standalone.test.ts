/** @module-tag linux */
import { testTasks } from './tasks.suite.ts'

testTasks('standalone')
