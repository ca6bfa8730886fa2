import { DRIVERS } from '../../fleet/access/drivers.ts'
import { operatedTasks, testTasks } from '../../fleet/access/tasks.suite.ts'

for (const driver of Object.keys(DRIVERS))
  testTasks(
    'standalone',
    operatedTasks(() => driver),
  )
