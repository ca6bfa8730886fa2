import { once } from 'node:events'
import { createServer } from 'node:http'
import { onTestFinished, vi } from 'vitest'
import { attach } from '../../../server/index.ts'
import { folderWith } from '../folder.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'

/** A server that listens on loopback until the test ends. */
export async function listeningServer() {
  const server = createServer((_request, response) => response.writeHead(404).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return server
}

/** A working folder for this test, and a function that attaches there without `dir`. */
export function workingFolder(folder = folderWith({ secret: TEST_SECRET.toString() })) {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder)
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => [cwd, warn].forEach((spy) => spy.mockRestore()))
  const issuer = {
    'jwt-issuer': TEST_ISSUER,
    'jwt-audience': TEST_AUDIENCE,
    'jwt-secret-file': 'secret',
  }
  async function start(directives = {}, options = {}, given?) {
    const server = given ?? (await listeningServer())
    const respcast = await attach(server, {
      ...options,
      directives: { port: 0, ...issuer, ...directives },
    })
    onTestFinished(() => respcast.close().then(() => server.close().closeAllConnections()))
    const banned = async () => (await respcast.revocations()).revocations.map(({ user }) => user)
    return { ...respcast, server, banned }
  }
  const warnings = () => warn.mock.calls.map(([text, { detail }]) => `${text} ${detail}`)
  return { folder, start, warnings }
}
