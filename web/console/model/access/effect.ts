import { userOf } from '../../../../shared/protocol/subject.ts'
import { showDate } from '../format.ts'
import type { Holder, Restriction } from './revocations.ts'

/** Plain text, or a name that has a page. */
export type Phrase = string | { readonly link: 'user' | 'role' | 'glob'; readonly name: string }

/** A revocation in words: the task that it amounts to, and who can do what until when. */
export interface Effect {
  readonly label: string
  readonly phrases: readonly Phrase[]
}

const DENIED: ReadonlyMap<string, string> = new Map([
  ['publish', 'publish to'],
  ['subscribe', 'read'],
])

const TOKENS: ReadonlyMap<string, string> = new Map([
  ['JTI', 'The token with the ID'],
  ['GROUP', 'Users in the group'],
  ['KID', 'Tokens signed with the key ID'],
  ['KEY', 'Tokens signed with the key'],
])

/** Describes a revocation at the server's time `nowMs`. */
export function effectOf(restriction: Restriction, nowMs: number): Effect {
  const { holder, channel, only, beforeMs, isHard, hardUntilMs, expiresAtMs } = restriction
  const say = (label: string, ...rest: Phrase[]): Effect => ({
    label,
    phrases: [...who(holder), ...rest],
  })
  const endMs = hardUntilMs ?? expiresAtMs
  const until = endMs === undefined ? 'until this is undone' : `until ${showDate(endMs)}`
  if (channel !== undefined) {
    const denial: Phrase[] = [
      ` cannot ${DENIED.get(only) ?? 'read or publish to'} `,
      { link: 'glob', name: channel },
    ]
    if (beforeMs !== undefined) {
      return say(
        'Removed',
        ...denial,
        ` with a token issued up to ${showDate(beforeMs)}. A newer token can grant it again.`,
      )
    }
    if (only === 'publish') return say('Muted', ...denial, ` ${until}. Reading is not affected.`)
    return say(holder.kind === 'ALL' && only === '' ? 'Closed' : 'Blocked', ...denial, ` ${until}.`)
  }
  if (beforeMs !== undefined) {
    return say(
      'Signed out',
      ` can connect only with a token issued after ${showDate(beforeMs)}. Older tokens are rejected.`,
    )
  }
  if (!isHard) return say('Revoked', ` cannot connect ${until}.`)
  if (endMs !== undefined && endMs <= nowMs) {
    return say(
      'Ban ended',
      ` can connect again since ${showDate(endMs)}. Tokens from before the ban stay revoked.`,
    )
  }
  return say('Banned', ` cannot connect ${until}, even with a new token.`)
}

/** The sentences of an effect, without links. */
export function effectText({ phrases }: Effect): string {
  return phrases.map((phrase) => (typeof phrase === 'string' ? phrase : phrase.name)).join('')
}

function who({ kind, name, issuer }: Holder): Phrase[] {
  if (kind === 'SUB') {
    const user = userOf({ sub: name, issuer })
    return [{ link: 'user', name: user }, issuer === '' ? ' (from any issuer)' : '']
  }
  if (kind === 'ISSUER') return [`Users of the issuer ${name}`]
  const from = issuer === '' ? '' : ` from the issuer ${issuer}`
  if (kind === 'ALL') return [`Token users${from}`]
  if (kind === 'ROLE') return ['Users with the role ', { link: 'role', name }, from]
  return [`${TOKENS.get(kind) ?? kind} ${name}${from}`]
}
