import { existsSync } from 'node:fs'
import { HOOK_SECRET, HOOK_SECRET_RULE, hookKeysOf } from '../../../shared/protocol/hook/secret.ts'
import { RespcastError } from '../base/errors.ts'
import { shown } from '../base/log.ts'
import { decodeTextFile } from '../base/text-encoding.ts'
import { readNamedFile } from '../storage/files.ts'
import { readHookLine, type HookLine } from './hook-lines.ts'
import type { Settings } from './settings.ts'

const HOW_TO_GENERATE = 'Generate one with: echo "whsec_$(openssl rand -base64 32)"'

/** The directive has been validated, so every line is a hook. */
export function hookLinesOf(settings: Settings): HookLine[] {
  const lines = settings.lines('publish-hook').map(readHookLine)
  return lines.filter((line) => typeof line !== 'string')
}

/**
 * The signing keys of `publish-hook-secret-file` or `publish-hook-secret`.
 *
 * @throws RespcastError `ERR_CONFIG` if a secret is invalid, or a hook needs one. It never repeats the secret.
 */
export function readHookKeys(settings: Settings): Buffer[] {
  const path = settings.path('publish-hook-secret-file')
  const inline = settings.text('publish-hook-secret')
  if (path === '' && inline === '') {
    const remote = hookLinesOf(settings).find(({ isOnLoopback }) => !isOnLoopback)
    if (remote === undefined) return []
    throw new RespcastError(
      'ERR_CONFIG',
      `publish-hook ${shown(remote.pattern)}: a URL that is not on loopback requires a secret in publish-hook-secret-file. ${HOW_TO_GENERATE}`,
      { directives: ['publish-hook', 'publish-hook-secret-file', 'publish-hook-secret'] },
    )
  }
  if (HOOK_SECRET.test(settings.text('publish-hook-secret-file')) && !existsSync(path)) {
    throw new RespcastError(
      'ERR_CONFIG',
      'publish-hook-secret-file: expected the path of a file, and got the secret itself',
      { directives: ['publish-hook-secret-file'] },
    )
  }
  const text =
    path === ''
      ? inline
      : decodeTextFile(
          readNamedFile('publish-hook-secret-file', path),
          `publish-hook-secret-file ${path}`,
        )
  const directive = path === '' ? 'publish-hook-secret' : 'publish-hook-secret-file'
  const source = path === '' ? directive : `${directive} ${path}`
  if (text.trim() === '')
    throw new RespcastError('ERR_CONFIG', `${source}: it is empty. ${HOW_TO_GENERATE}`, {
      directives: [directive],
    })
  const keys = hookKeysOf(text)
  if (keys) return keys.map((key) => Buffer.from(key))
  throw new RespcastError(
    'ERR_CONFIG',
    `${source}: a secret must be ${HOOK_SECRET_RULE}. ${HOW_TO_GENERATE}`,
    { directives: [directive] },
  )
}
