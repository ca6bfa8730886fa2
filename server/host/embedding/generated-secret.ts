// The JWT secret of an embedded server that was given none. It is kept beside the revocations, so that tokens outlast a restart only
// together with what revokes them.

import { createHash, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Logger } from '../../foundation/base/log.ts'
import { createFileNow } from '../../foundation/storage/files.ts'

const PREFIX = '.jwt-secret-'
const SECRET = /^[\w-]{43}$/

/** Generates a secret of 32 bytes. */
export function newSecret(): string {
  return randomBytes(32).toString('base64url')
}

/** The secret that was stored beside a token log. Without a whole one, pages get new tokens. */
export function storedSecret(tokenLog: string, log: Logger): string | undefined {
  if (!existsSync(tokenLog)) return undefined
  try {
    return filesOf(tokenLog)
      .map((path) => readFileSync(path, 'latin1').trim())
      .find((text) => SECRET.test(text))
  } catch (error) {
    log.warn(
      { reason: String(error) },
      'cannot read the generated secret, so pages need new tokens',
    )
    return undefined
  }
}

/** Replaces the stored secret. Call it while the folder is locked. */
export function storeSecret(tokenLog: string, secret: string, log: Logger): void {
  try {
    forgetSecret(tokenLog)
    // The random name keeps it from a static file server that exposes the folder by mistake.
    const name = prefixOf(tokenLog) + randomBytes(16).toString('hex')
    createFileNow(join(dirname(tokenLog), name), [Buffer.from(secret)])
  } catch (error) {
    log.warn(
      { reason: String(error) },
      'cannot store the generated secret, so pages need new tokens after a restart',
    )
  }
}

/** Deletes the stored secret, if there is one. */
export function forgetSecret(tokenLog: string): void {
  for (const path of filesOf(tokenLog)) rmSync(path)
}

function filesOf(tokenLog: string): string[] {
  const [folder, prefix] = [dirname(tokenLog), prefixOf(tokenLog)]
  return readdirSync(folder).flatMap((name) => (name.startsWith(prefix) ? join(folder, name) : []))
}

/** Depends on the path, so that a developer's secret that was copied into an image is not used in production. */
function prefixOf(tokenLog: string): string {
  return `${PREFIX}${createHash('sha256').update(tokenLog).digest('hex').slice(0, 8)}-`
}
