import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { expect, test, vi } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { commandHere, respcast } from '../../../support/process.ts'
import { variants } from '../../../support/variants.ts'

const open = opener()

test.each(variants(['its folder', 'a laptop']))(
  'backend.env of init diagnoses from %s, and each denial has a remedy',
  async (place) => {
    const folder = folderWith()
    await commandHere(['init'], folder)
    const ports = {
      RESPCAST_CONF_PORT: await freePort(),
      RESPCAST_CONF_HTTP_PORT: await freePort(),
      RESPCAST_CONF_ADMIN_PORT: 0,
    }
    await respcast(open, ['respcast.conf'], { cwd: folder, env: ports }).says('ready to accept')
    const env = {
      ...parseEnv(readFileSync(join(folder, 'backend.env'), 'utf8')),
      RESPCAST_URL: `http://127.0.0.1:${ports.RESPCAST_CONF_HTTP_PORT}`,
    }
    const options = place === 'a laptop' ? { env } : { cwd: folder, env: { ...env, ...ports } }
    const run = (line) => respcast(open, line.split(' '), options)
    const tail = run('tail room:* --pattern')
    for (const [line, code, text] of [
      ['explain 42 room:7', 0, /not connected/],
      ['revocations', 0, /0 revocations/],
      ['audit', 1, /administrator/],
      ['publish org:12:orders hello', 1, /ACL SETUSER backend &org:12:orders/],
      ['tail org:12', 1, /ACL SETUSER backend \+subscribe &org:12|respcast doctor/],
    ]) {
      const outcome = await run(line).ended
      expect([outcome.code, outcome.output + outcome.errors]).toEqual([
        code,
        expect.stringMatching(text),
      ])
    }
    await vi.waitUntil(
      async () => (await run('publish room:7 hello').ended).output === '1\n',
      20_000,
    )
    await tail.says('room:7  hello')
  },
)
