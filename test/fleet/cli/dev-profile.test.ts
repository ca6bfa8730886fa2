import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { commandHere, respcast } from '../../support/process.ts'
import { Node } from '../../support/topologies/node.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { opener } from '../../support/wire/opened.ts'
import { variants } from '../../support/variants.ts'

const open = opener()
const PASSWORD = '--up stream"#'

async function startGateway(cwd: string, upstream: string, ...flags: string[]) {
  const port = await freePort()
  const args = ['--port', `${port}`, '--http-port', '0', '--admin-port', '0', ...flags]
  const run = respcast(open, args, { cwd, env: { RESPCAST_CONF_UPSTREAM: upstream } })
  await run.says('Press Ctrl-C')
  /** The reply to a publish, after a login with this password. */
  const publish = async (password?: string): Promise<string> => {
    const client = await LineConnection.open(port)
    if (password !== undefined) await client.ask('AUTH', password)
    return (await client.ask('PUBLISH', 'news', 'x')).join()
  }
  return { port, publish }
}

test.each(
  variants([
    ['in the URL', `:${encodeURIComponent(PASSWORD)}@`, []],
    ['in a file', '', ['--upstream-password-file', '../password']],
    ['with workers', `:${encodeURIComponent(PASSWORD)}@`, ['--workers', '2']],
  ]),
)("a development gateway requires its upstream's password: %s", async (_how, login, flags) => {
  const node = await Node.start()
  onTestFinished(() => node.stop())
  // Its open `default` user is in the namespace.
  const earlier = await startGateway(folderWith(), `redis://127.0.0.1:${node.port}`)
  await expect.poll(() => earlier.publish()).toBe('0')
  await node.ask('CONFIG', 'SET', 'requirepass', PASSWORD)

  const cwd = folderWith()
  writeFileSync(join(cwd, 'password'), `${PASSWORD}\n`)
  const { port, publish } = await startGateway(
    cwd,
    `redis://${login}127.0.0.1:${node.port}`,
    ...flags,
  )
  await expect.poll(() => publish(PASSWORD)).toBe('0')
  expect(await publish()).toMatch(/NOAUTH/)
  expect(await publish('wrong')).toMatch(/NOAUTH/)

  const command = ['publish', 'news', 'hello', '--port', `${port}`]
  expect(await commandHere(command, cwd)).toMatchObject({ code: 0 })
  expect((await commandHere(command)).errors).toContain('NOAUTH')
})
