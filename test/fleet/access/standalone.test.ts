/** @module-tag linux */
import { variants } from '../../support/variants.ts'
import { testTasks } from './tasks.suite.ts'
import { TASKS } from './tasks.ts'

/** One runbook of each kind: users, passwords, secrets and backups. operations.test.ts has the revocations. */
const IN_GATE = /^(restrict a role|change the backend's|rotate the token secret|back up)/

testTasks(
  'standalone',
  variants(TASKS, ({ name }) => IN_GATE.test(name)),
)
