import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { onTestFinished } from 'vitest'
import { createBackend, type Backend, type BackendOptions } from '../../../server/backend/index.ts'
import { folderWith } from '../folder.ts'
import { DEFAULT_USER } from '../wire/opened.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../server.ts'

/** The environment of a backend, without its URL. */
export const BACKEND_ENV = {
  RESPCAST_PASSWORD: 'pässword:✓',
  RESPCAST_JWT_SECRET: TEST_SECRET.toString(),
  RESPCAST_JWT_ISSUER: TEST_ISSUER,
  RESPCAST_JWT_AUDIENCE: TEST_AUDIENCE,
  RESPCAST_HOOK_SECRET: `whsec_${Buffer.alloc(32, 1).toString('base64')}`,
}

/** An ACL file with its user. */
export const BACKEND_ACL = `user ${DEFAULT_USER.join(' ')}\nuser backend on >${BACKEND_ENV.RESPCAST_PASSWORD} ~* &* +@all\n`

/** The directives of a server for {@link BACKEND_ENV}. */
export function backendDirectives(): Record<string, string> {
  const folder = folderWith({
    acl: Buffer.from(BACKEND_ACL).toString('latin1'),
    hook: BACKEND_ENV.RESPCAST_HOOK_SECRET,
  })
  return {
    aclfile: `${folder}/acl`,
    'publish-hook-secret-file': `${folder}/hook`,
    'http-api': 'yes',
    history: 'room:* count 1000 sender yes',
  }
}

/** A backend with {@link BACKEND_ENV}, and a timeout that a busy machine meets. */
export function backendAt(url: BackendOptions['url'], options?: BackendOptions): Backend {
  return createBackend({ url, env: BACKEND_ENV, timeoutMs: 60_000, ...options })
}

/** Serves HTTP on loopback until the test ends. @returns The URL. */
export async function listening(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
