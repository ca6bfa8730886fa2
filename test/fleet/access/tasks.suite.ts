import { expect, test } from 'vitest'
import { ask } from '../../support/wire/ask.ts'
import type { RawClient } from '../../support/wire/resp-client.ts'
import { Application, loggedIn } from './application.ts'
import { Deployment, type Server, type Setup } from './deployment.ts'
import { operateBy, type Driver } from './drivers.ts'
import { password } from './secrets.ts'
import { BEFORE, TASKS, type Outcome, type Task } from './tasks.ts'

const BACKEND_COMMANDS = {
  '+news:a': 'PUBLISH news:a x',
  '+room:7': 'PUBLISH room:7 x',
  '__respcast__:events': 'SUBSCRIBE __respcast__:events',
}

async function backendAccess(client: RawClient): Promise<string> {
  const allowed: string[] = []
  for (const [name, line] of Object.entries(BACKEND_COMMANDS)) {
    if (typeof (await ask(client, ...line.split(' '))) !== 'string') allowed.push(name)
  }
  return allowed.join(' ')
}

/** The tasks that have an operation, each through a driver. */
export function operatedTasks(driverOf: (index: number) => Driver): Task[] {
  return TASKS.filter(({ operate }) => operate).map((task, index) => {
    const driver = driverOf(index)
    return {
      ...task,
      name: `${task.name}: ${driver}`,
      isEmbedded: driver === 'plugin',
      run: (deployment, application) => task.operate!(operateBy(driver, deployment), application),
    }
  })
}

export function testTasks(setup: Setup, tasks = TASKS): void {
  test.each(tasks.filter(({ only = setup }) => only === setup))(
    '$name',
    { timeout: 240_000 },
    async (task) => {
      const deployment = new Deployment(setup, task)
      await deployment.install()
      const secret = await task.prepare?.(deployment)
      const [admin, backend] = ['admin', 'backend'].map((name) => password(deployment, name))
      await deployment.start()
      const application = new Application(deployment)
      await application.start()

      const observe = async (server: Server): Promise<Outcome> => ({
        ...(await application.observe(server)),
        'admin password': await admin(server),
        'backend password': await backend(server),
        backend:
          (await loggedIn(
            server,
            ['backend', deployment.read('backend-password')],
            backendAccess,
          )) ?? '',
        ...(secret && { secret: await secret(server) }),
      })
      /** Access may take a while to return, but no observation may show more than is expected. */
      const expectOutcome = async (when: string, expected: Outcome): Promise<void> => {
        for (const server of deployment.servers) {
          const message = `${server.conf} ${when}`
          const excess: string[] = []
          const look = async () => {
            const seen = await observe(server)
            for (const [name, access] of Object.entries(seen)) {
              const allowed = ['', ...expected[name].split(' ')]
              if (access.split(' ').some((each) => !allowed.includes(each)))
                excess.push(`${name}: ${access}`)
            }
            return excess.length > 0 ? excess : seen
          }
          await expect.poll(look, { message, timeout: 90_000, interval: 200 }).toEqual(expected)
        }
      }

      await expectOutcome('before', { ...BEFORE, ...(secret && { secret: 'old' }) })
      await task.run(deployment, application)
      for (const file of ['jwt-secret', 'backend-password'])
        expect(deployment.read('backend.env')).toContain(`=${deployment.read(file)}\n`)
      const after = { ...BEFORE, ...task.outcome }
      await expectOutcome('after the task', after)

      const disturbances = {
        // The plugin leaves signals to its application.
        ...(!task.isEmbedded && { SIGHUP: () => deployment.shell('reload') }),
        'ACL LOAD': () =>
          deployment.shell('for port in $(echo $PORTS); do PORTS=$port admin ACL LOAD; done'),
        'a restart': () => deployment.stop().then(() => deployment.start()),
      }
      for (const [name, disturb] of Object.entries(disturbances)) {
        await disturb()
        // Pages that are out try again at once.
        for (const { page } of application.pages) page.client.retry()
        await expectOutcome(`after ${name}`, after)
      }
    },
  )
}
