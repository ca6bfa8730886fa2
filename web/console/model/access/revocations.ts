import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { subjectOf } from '../../../../shared/protocol/subject.ts'
import type { Command } from '../commands.ts'
import { fieldsOf } from '../reply.ts'
import { wordsOf } from './acl-rules.ts'

/** Kinds of TOKEN REVOKE. */
export const REVOCATION_KINDS = [
  'SUB',
  'JTI',
  'GROUP',
  'ROLE',
  'KID',
  'KEY',
  'CHANNEL',
  'ISSUER',
  'ALL',
] as const

/** One of {@link REVOCATION_KINDS}. */
type RevocationKind = (typeof REVOCATION_KINDS)[number]

/** Display texts of each kind: the label of its field, and the effect. */
export const KIND_TEXTS: Readonly<Record<RevocationKind, readonly [field: string, text: string]>> =
  {
    SUB: ['Subject', 'The tokens of one user, such as 42 or jwt:42.'],
    JTI: ['Token ID', 'A single token, identified by its jti claim.'],
    GROUP: ['Group', 'All tokens with this group.'],
    ROLE: ['Role', 'All tokens with this role.'],
    KID: ['Key ID', 'All tokens verified by a key with this ID, including future tokens.'],
    KEY: [
      'Thumbprint',
      'All tokens verified by the key with this thumbprint, including future tokens. Use it for shared secrets and keys without an ID.',
    ],
    CHANNEL: [
      'Channel pattern',
      'Revokes channel access for token sessions. A subscribed browser is disconnected and reconnects with its other subscriptions. ' +
        'With "ws-revocation unsubscribe", it stays connected and loses only that subscription.',
    ],
    ISSUER: ['Issuer alias', 'All tokens from one issuer.'],
    ALL: ['', 'All tokens from all issuers.'],
  }

/** Contents of the form of a revocation. */
export interface RevocationForm {
  readonly kind: RevocationKind
  readonly target: string
  /** Alias of the issuer; empty is any. */
  readonly from: string
  /** For channels: whose; empty is everybody's. */
  readonly forKind: '' | 'SUB' | 'ROLE' | 'GROUP'
  readonly forName: string
  readonly only: '' | 'SUBSCRIBE' | 'PUBLISH'
  /** As an `<input type="datetime-local">` has it; empty is now. */
  readonly before: string
  readonly hard: boolean
  readonly lasts: 'default' | 'ttl' | 'persist'
  readonly ttlSeconds: string
  readonly reason: string
  readonly message: string
}

/** An empty form. */
export const EMPTY_FORM: RevocationForm = {
  kind: 'SUB',
  target: '',
  from: '',
  forKind: '',
  forName: '',
  only: '',
  before: '',
  hard: false,
  lasts: 'default',
  ttlSeconds: '3600',
  reason: '',
  message: '',
}

/** The options that a kind takes. */
export function optionsOf(kind: RevocationKind): {
  readonly from: boolean
  readonly channel: boolean
  readonly issueTime: boolean
  readonly target: boolean
} {
  return {
    target: kind !== 'ALL',
    from: kind !== 'ISSUER' && kind !== 'ALL',
    channel: kind === 'CHANNEL',
    issueTime: kind !== 'JTI' && kind !== 'KID' && kind !== 'KEY' && kind !== 'CHANNEL',
  }
}

/** The command of a form. Fields that its kind does not take are left out; the server checks the rest. */
export function revokeCommand(form: RevocationForm, dryRun: boolean): Command {
  const takes = optionsOf(form.kind)
  const words: string[] = ['REVOKE', form.kind]
  if (takes.target) words.push(form.target)
  if (takes.channel && form.forKind !== '') words.push('FOR', form.forKind, form.forName)
  if (takes.from && form.from !== '') words.push('FROM', form.from)
  if (takes.channel && form.only !== '') words.push('ONLY', form.only)
  if (takes.issueTime && form.hard) words.push('HARD')
  else if (takes.issueTime && form.before !== '') {
    words.push('BEFORE', String(new Date(form.before).getTime()))
  }
  if (form.lasts === 'persist') words.push('PERSIST')
  else if (form.lasts === 'ttl') words.push('TTL', form.ttlSeconds)
  if (form.reason !== '') words.push('REASON', form.reason)
  if (form.message !== '') words.push('MESSAGE', form.message)
  if (dryRun) words.push('DRYRUN')
  return ['TOKEN', ...words]
}

/** The tokens that a revocation names. */
export interface Holder {
  /** A kind of TOKEN REVOKE other than CHANNEL. */
  readonly kind: string
  readonly name: string
  /** Alias; empty is any. */
  readonly issuer: string
}

/** The effect of a revocation. Times are milliseconds since 1970. */
export interface Restriction {
  readonly holder: Holder
  /** The glob that is denied; undefined if the tokens are rejected altogether. */
  readonly channel: string | undefined
  /** `subscribe`, `publish`, or empty for both. */
  readonly only: string
  /** Tokens issued later are not affected. */
  readonly beforeMs: number | undefined
  readonly isHard: boolean
  /** The end of the ban on new tokens, if the record lasts longer. */
  readonly hardUntilMs: number | undefined
  /** Undefined for no expiry. */
  readonly expiresAtMs: number | undefined
}

/** A record of TOKEN REVOCATIONS. */
export interface RevocationRow extends Restriction {
  readonly id: number
  /** The kind and name as they were typed, such as `sub jwt:42`, and further keys as `key <thumbprint>`. */
  readonly names: readonly string[]
  /** FROM; empty is any issuer. */
  readonly from: string
  readonly atMs: number | undefined
  readonly by: string
  readonly reason: string
  readonly message: string
  /** Number of live sessions that it has hit. */
  readonly hit: number
}

/** Reads one record of TOKEN REVOCATIONS. */
export function parseRevocation(record: RespValue): RevocationRow {
  const text = fieldsOf(record)
  const isChannel = text('kind') === 'channel'
  const [kind = '', name = ''] = isChannel
    ? (text('for') || 'all').split(' ')
    : [text('kind'), text('target')]
  const user = subjectOf(text('user'))
  return {
    id: Number(text('id')),
    holder: {
      kind: kind.toUpperCase(),
      name: user?.sub ?? name,
      issuer: user?.issuer ?? text('issuer'),
    },
    names: [`${kind} ${name}`, ...wordsOf(text('keys')).map((key) => `key ${key}`)],
    from: text('issuer'),
    channel: isChannel ? text('target') : undefined,
    only: text('only'),
    beforeMs: timeOf(text('before')),
    isHard: text('hard') === '1',
    hardUntilMs: timeOf(text('hard-until')),
    atMs: timeOf(text('at')),
    expiresAtMs: timeOf(text('expires')),
    by: text('by'),
    reason: text('reason'),
    message: text('message'),
    hit: Number(text('hit')),
  }
}

/** The effect that a form would have at the server's time `nowMs`, for display. */
export function restrictionOf(form: RevocationForm, nowMs: number): Restriction {
  const takes = optionsOf(form.kind)
  const kind = takes.channel ? form.forKind || 'ALL' : form.kind
  const typed = (takes.channel ? form.forName : form.target) || '...'
  const name = kind === 'ROLE' ? typed.replace(/^role:/, '') : typed
  const user = kind === 'SUB' ? subjectOf(name) : undefined
  const cutoffMs = form.before === '' ? nowMs : new Date(form.before).getTime()
  return {
    holder: {
      kind,
      name: user?.sub ?? name,
      issuer: user?.issuer ?? (takes.from ? form.from : ''),
    },
    channel: takes.channel ? form.target || '...' : undefined,
    only: takes.channel ? form.only.toLowerCase() : '',
    beforeMs: takes.issueTime && !form.hard ? cutoffMs : undefined,
    isHard: takes.issueTime && form.hard,
    hardUntilMs: undefined,
    expiresAtMs: form.lasts === 'ttl' ? nowMs + Number(form.ttlSeconds) * 1000 : undefined,
  }
}

function timeOf(text: string): number | undefined {
  return text === '' ? undefined : Number(text)
}
