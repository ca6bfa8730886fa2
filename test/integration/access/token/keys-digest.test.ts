import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { folderWith } from '../../../support/folder.ts'
import { slowIssuer } from '../../../support/token/key-server.ts'
import { opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'
import { jwks, makeKey } from '../../../support/token/tokens.ts'

const open = opener()
const digestsOf = ({ core }: TestGateway) => core.control.self.digests

test('a previous secret counts in the keys digest until it expires', async () => {
  const clock = new FakeClock(1_000_000)
  const directives = {
    'jwt-previous-secret-file': join(folderWith({ old: 'a'.repeat(32) }), 'old'),
    'jwt-previous-secret-until': '1005',
  }
  const [plain, rotating] = [await open.server(), await open.server({ clock, directives })]
  expect(digestsOf(rotating).keys).not.toBe(digestsOf(plain).keys)
  clock.advance(5_000)
  expect(digestsOf(rotating).keys).toBe(digestsOf(plain).keys)
})

test('a key set file changes only the keys digest, and the order of its keys does not count', async () => {
  const [a, b] = [makeKey('ES256', 'a'), makeKey('ES256', 'b')]
  const path = join(folderWith({ keys: jwks(a, b) }), 'keys')
  const properties = { issuer: 'shop', audience: 'a', algorithms: 'ES256', 'jwks-file': path }
  const issuer = Object.entries(properties).map((words) => ['shop', ...words])
  const server = await open.server({ directives: { issuer } })
  const before = digestsOf(server)
  const reloaded = (text: string) => {
    writeFileSync(path, text)
    server.core.config.reload()
    return digestsOf(server)
  }
  expect(reloaded(jwks(b, a))).toEqual(before)
  expect(reloaded(jwks(b))).toEqual({ ...before, keys: expect.not.stringMatching(before.keys) })
})

test('a refresh from a key URL changes no digest', async () => {
  const issuer = await slowIssuer(open)
  const before = digestsOf(issuer.server)
  const login = issuer.server.core.authenticator.authenticate(issuer.unknown('1', {}))
  await issuer.asked()
  issuer.answer()
  expect(await login).toHaveProperty('ok')
  expect(digestsOf(issuer.server)).toEqual(before)
})
