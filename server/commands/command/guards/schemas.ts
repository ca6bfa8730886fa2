import { hookMatcher, type HookMatcher } from '../../../../shared/protocol/hook/pattern.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { shown } from '../../../foundation/base/log.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { VerifiedToken } from '../../../access/token/verify/verify.ts'
import type { Session } from './hook.ts'

/** Compiled at a token's first message, since most sessions only read. */
const matchers = new WeakMap<VerifiedToken, readonly (readonly [string, HookMatcher])[]>()

/** The error line if a token says that a channel (byte string) has a schema, and no hook would run it. */
export function unvalidatedError(
  { client, server }: Session,
  channel: string,
): ErrorLine | undefined {
  const token = client.identity.token && server.tokens.grantOf(client)?.token
  if (!token?.schemas || server.hooks.match(channel)) return undefined
  const [template] = matchersOf(token).find(([, matches]) => matches(channel)) ?? []
  if (template === undefined) return undefined
  const glob = shown(template.replaceAll(/\{[^}]*\}/g, '*'))
  return `REJECTED the channel has a schema, and no hook validates it. Add to the server: publish-hook ${glob} <the URL of respcast.hook()>`
}

function matchersOf(token: VerifiedToken): readonly (readonly [string, HookMatcher])[] {
  let known = matchers.get(token)
  if (!known) {
    const templates = toByteString(token.schemas ?? '').split(' ')
    known = templates.map((template) => [template, hookMatcher(template, [template])] as const)
    matchers.set(token, known)
  }
  return known
}
