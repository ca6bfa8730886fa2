/** @module-tag linux */
import { variants } from '../../support/variants.ts'
import { testTasks } from './tasks.suite.ts'
import { TASKS } from './tasks.ts'

// operations.test.ts has the tasks with an operation.
testTasks(
  'standalone',
  variants(TASKS, ({ operate }) => !operate),
)
