import { expect } from 'vitest'
import { createBackend } from 'respcast/backend'
import { operationOf, type OperationName } from '../../../shared/operations/table.ts'
import type { Deployment, Server } from './deployment.ts'

export type Operate = (name: OperationName, input: object) => Promise<unknown>

/** The positional arguments, and the others. */
function split(name: OperationName, input: object) {
  const { positional } = operationOf(name)
  const options = Object.entries(input).filter(([key]) => !positional.includes(key))
  return [positional.map((key) => input[key]), Object.fromEntries(options)] as const
}

/** The ways to run an operation, with the user `backend` of `respcast init`. */
export const DRIVERS = {
  library: (deployment, { httpPort }, name, input) => {
    const login = { username: 'backend', password: deployment.read('backend-password') }
    return createBackend({ url: `http://127.0.0.1:${httpPort}`, ...login })[name](
      ...split(name, input).flat(),
    )
  },
  plugin: async (_deployment, { adminPort }, name, input) => {
    const response = await fetch(`http://127.0.0.1:${adminPort}/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(split(name, input).flat()),
    })
    expect(response.status, await response.text()).toBe(200)
  },
  'command line': (deployment, { conf }, name, input) => {
    const [words, { seconds }] = split(name, input)
    const command = name.replace(/[A-Z]/, '-$&').toLowerCase()
    return deployment.shell(
      `respcast ${command} ${words.join(' ')} ${conf} ${seconds ? `--for=${seconds}` : ''} --user backend --password-file backend-password`,
    )
  },
  curl: (deployment, { httpPort }, name, input) =>
    deployment.shell(
      `curl -sS --fail-with-body -u "backend:$(cat backend-password)" http://127.0.0.1:${httpPort}/api/${name} -d '${JSON.stringify(input)}'`,
    ),
} satisfies Record<
  string,
  (deployment: Deployment, server: Server, ...call: Parameters<Operate>) => Promise<unknown>
>

export type Driver = keyof typeof DRIVERS

/** Sends each operation to the next server. */
export function operateBy(driver: Driver, deployment: Deployment): Operate {
  const { servers } = deployment
  let calls = 0
  return (name, input) =>
    DRIVERS[driver](deployment, servers[calls++ % servers.length], name, input)
}
