import { generateKeyPairSync } from 'node:crypto'
import { expect } from 'vitest'
import { ask } from '../../support/wire/ask.ts'
import { folderWith } from '../../support/folder.ts'
import type { Server } from './server.ts'
import { issuerSecret, mint } from './state.ts'
import { serverForTest } from './test-servers.ts'

const ISSUER = 'https://accounts.example.com'
const SECRET = issuerSecret('default')
const KEY_PAIR = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
})

const CONFIGURATION = `
jwt-issuer ${ISSUER}
jwt-audience chat
user role:member off resetchannels +subscribe +psubscribe &news:* &user:{sub}:*
user backend on >backend-password ~* &* +@all
history room:* count 200 age 600 sender yes
history answer:* count 10000 age 600
history ticker:* count 1 age 86400 conflate 100
history user:ann count 200 age 600
history board:* count 200 age 600 sender yes
presence room:*
`

/** The files that the documented programs read from their working directory. */
export const KEY_FILES = {
  'jwt-secret': `${SECRET}\n`,
  'accounts-private.pem': KEY_PAIR.privateKey,
  'backend-password': 'backend-password\n',
  'respcast.conf': `${CONFIGURATION}port 0\njwt-secret-file jwt-secret\n`,
}

/** A program that signs without the library names its issuer: this default, or the one of the other examples. */
const DEFAULT_ISSUER = /(setIssuer\(|'iss': )'respcast'/

/** Starts the server that the documentation assumes. Each program has its own, because history and members outlast a program. */
export function documentedServer(program: string, hasKeyPair = false): Promise<Server> {
  const issuer = DEFAULT_ISSUER.test(program) ? 'jwt-issuer respcast\njwt-audience respcast\n' : ''
  const key = hasKeyPair
    ? 'jwt-public-key-file accounts.pem\njwt-algorithms ES256'
    : 'jwt-secret-file jwt-secret'
  const dir = folderWith({
    'respcast.conf': `${CONFIGURATION}${issuer}${key}\nhttp-api yes\n`,
    'jwt-secret': SECRET,
    'accounts.pem': KEY_PAIR.publicKey,
  })
  return serverForTest({ dir })
}

/** The environment variables of a program. */
export async function environmentFor(
  server: Pick<Server, 'httpPort'>,
): Promise<Record<string, string>> {
  const respcast = {
    roles: ['member'],
    channels: ['room:*', 'answer:*', 'ticker*', 'news', 'user:ann', 'board:*'],
    presence: ['room:*'],
    info: { name: 'Ann' },
  }
  return {
    PATH: process.env['PATH'] ?? '',
    RESPCAST_URL: `http://127.0.0.1:${server.httpPort}`,
    RESPCAST_PASSWORD: 'backend-password',
    RESPCAST_JWT_SECRET: SECRET,
    RESPCAST_JWT_ISSUER: ISSUER,
    RESPCAST_JWT_AUDIENCE: 'chat',
    TOKEN: await mint({ claims: { iss: ISSUER, sub: '42', respcast } }),
    WS_URL: `ws://127.0.0.1:${server.httpPort}/ws`,
  }
}

/** Checks that a token logs the subject 42 in, with the role `member`. */
export async function expectLogin(server: Server, token: string): Promise<void> {
  const client = await server.connect()
  expect(await ask(client, 'AUTH', 'jwt', token)).toBe('OK')
  expect(await ask(client, 'SUBSCRIBE', 'user:42:inbox')).toEqual(['subscribe', 'user:42:inbox', 1])
}
