import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { run } from '../../support/programs/packaged.ts'
import { respcast, ROOT } from '../../support/process.ts'

const open = opener()

const PROGRAM = `import { createBackend } from ${JSON.stringify(join(ROOT, 'dist/server/backend.js'))}
  const { token, publish } = createBackend({ timeoutMs: 600_000 })
  const headers = { authorization: 'Bearer ' + (await token('42', { channels: ['room:7'] })) }
  const { status } = await fetch(process.env.RESPCAST_URL + '/publish/room:7', { method: 'POST', headers, body: 'x' })
  console.log(JSON.stringify([status, await publish('room:7', 'x')]))`

test(
  'the env file of init configures the library and the command line, in Node.js and in a shell, also with CRLF',
  { tags: 'posix' },
  async () => {
    const cwd = folderWith({ 'main.mjs': PROGRAM })
    await respcast(open, ['init', '--issuer', 'https://a.example/?a=$b&c#d'], { cwd }).ended
    const port = `${await freePort()}`
    const respPort = `${await freePort()}`
    const ports = ['--port', respPort, '--admin-port', '0', '--http-port', port]
    await respcast(open, ['respcast.conf', ...ports], { cwd }).says('ready to accept connections')
    const text = readFileSync(join(cwd, 'backend.env'), 'utf8').replace(':8080', `:${port}`)
    for (const end of ['\n', '\r\n']) {
      writeFileSync(join(cwd, 'backend.env'), text.replaceAll('\n', end))
      const script =
        '"$0" --env-file=backend.env main.mjs; set -a; . ./backend.env; "$0" main.mjs; "$0" "$@"'
      const command = [
        join(ROOT, 'dist/server/main.js'),
        'publish',
        'room:7',
        'x',
        '--port',
        respPort,
      ]
      // It also exits by itself, long before its timeout.
      expect(
        (await run(cwd, '/bin/sh', ['-c', script, process.execPath, ...command], {})).stdout,
      ).toBe('[200,0]\n[200,0]\n0\n')
    }
  },
)
