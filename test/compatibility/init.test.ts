import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { SignJWT } from 'jose'
import { expect, test } from 'vitest'
import { folderWith } from '../support/folder.ts'
import { ask } from '../support/wire/ask.ts'
import { push } from '../support/wire/resp-client.ts'
import { listFixtures, readFixture, releases, RELEASES_DIR } from './support/releases.ts'
import { recordedDirectory, serverForTest } from './support/test-servers.ts'

const having = (path) => releases().filter(({ name }) => existsSync(join(RELEASES_DIR, name, path)))

async function expectDelivery(server, secret, grants, login) {
  const token = await new SignJWT({ iss: 'respcast', aud: 'respcast', sub: '42', respcast: grants })
    .setProtectedHeader({ alg: 'HS256' })
    .setIssuedAt()
    .setExpirationTime('15m')
    .sign(Buffer.from(secret))
  const [reader, publisher] = [await server.connect(), await server.connect()]
  expect(await ask(reader, 'AUTH', 'jwt', token)).toBe('OK')
  expect(await ask(reader, 'SUBSCRIBE', 'news:all')).toEqual(['subscribe', 'news:all', 1])
  expect(await ask(publisher, 'AUTH', ...login)).toBe('OK')
  expect(await ask(publisher, 'PUBLISH', 'news:all', 'hello')).toBe(1)
  await reader.takeExactly(push(2, 'message', 'news:all', 'hello'))
}

test.each(
  having('init').flatMap(({ name }) => listFixtures(name, 'init').map((form) => ({ name, form }))),
)('the $form files from init of $name load, and their users log in', async ({ name, form }) => {
  const dir = recordedDirectory(name, 'init', form)
  const read = (file) => readFileSync(join(dir, file), 'utf8').trim()
  const logins = [['admin', readFixture(name, 'init', form, 'admin.json').password]]
  if (existsSync(join(dir, 'backend-password'))) logins.push(['backend', read('backend-password')])
  for (const login of logins) {
    const server = await serverForTest({ dir })
    await expectDelivery(server, read('jwt-secret'), { roles: ['member'] }, login)
    await server.stop()
  }
})

test.each(having('init.env'))(
  'the variables from init of $name load with --platform',
  async ({ name }) => {
    const env = parseEnv(readFileSync(join(RELEASES_DIR, name, 'init.env'), 'utf8'))
    const dir = folderWith({ 'respcast.conf': 'platform yes\nhttp-bind 127.0.0.1\ndir .\n' })
    const server = await serverForTest({ dir }, env)
    const login = ['backend', env.RESPCAST_PASSWORD]
    await expectDelivery(server, env.RESPCAST_JWT_SECRET, { channels: ['news:all'] }, login)
  },
)
