import { describe } from 'vitest'
import { testTasks } from '../../fleet/access/tasks.suite.ts'
import { TASKS } from '../../fleet/access/tasks.ts'

const RUNBOOKS = TASKS.filter(({ name }) => /'s password|secret$|restore/.test(name))

describe.each(['standalone', 'gateways'] as const)('the runbooks in zsh: %s', (setup) => {
  testTasks(
    setup,
    RUNBOOKS.map((task) => ({ ...task, shell: 'zsh' })),
  )
})
