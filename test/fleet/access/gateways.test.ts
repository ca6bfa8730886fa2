/** @module-tag linux */
import { variants } from '../../support/variants.ts'
import { testTasks } from './tasks.suite.ts'
import { TASKS } from './tasks.ts'

testTasks(
  'gateways',
  variants(TASKS, ({ only }) => only === 'gateways'),
)
