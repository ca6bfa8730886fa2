import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import { plural, showSeconds } from '../format.ts'
import { listOf, numberOf, recordOf, textOf } from '../reply.ts'

/** A gateway of RESPCAST NODES. */
export interface Gateway {
  /** Empty for a gateway that shares nothing. */
  readonly id: string
  readonly number: number
  readonly name: string
  readonly version: string
  /** `host:port` of its listeners, empty where one is closed. */
  readonly resp: string
  readonly http: string
  readonly admin: string
  readonly startedAtMs: number
  readonly clients: number
  readonly sessions: number
  readonly subscriptions: number
  /** Id of the last change that it has applied, `<milliseconds>-<number>`. */
  readonly applied: string
  readonly isDraining: boolean
  /** It delivers nothing, or it is gone. */
  readonly isFenced: boolean
  /** Undefined for a gateway that shares nothing. */
  readonly leaseMs: number | undefined
  /** It is the gateway that this console is connected to. */
  readonly isSelf: boolean
  readonly digests: {
    readonly issuers: string
    readonly acl: string
    readonly hooks: string
    readonly keys: string
  }
  /** How far its clock is ahead of the upstream's. */
  readonly clockSkewMs: number
  /** Users whose shared definition overrides its configuration. The count includes names that did not fit. */
  readonly differingUsers: readonly string[]
  readonly differingCount: number
}

/** A gateway, and how far it is behind the others. */
export interface WatchedGateway extends Gateway {
  /** For so long it has not applied what another one has; 0 if it has applied everything. */
  readonly behindMs: number
  /** It was asked for its state, and did not answer. */
  readonly isSilent?: true
  /** Reasons why it is not ready; undefined unless it has answered. */
  readonly problems?: readonly string[]
}

/** Reads the reply of RESPCAST NODES. */
export function readGateways(reply: RespValue): readonly Gateway[] {
  return listOf(reply).map((each) => {
    const fields = recordOf(each)
    const text = (name: string): string => textOf(fields.get(name))
    const number = (name: string): number => numberOf(fields.get(name)) ?? 0
    const addresses = recordOf(fields.get('addresses') ?? [])
    const digests = recordOf(fields.get('digests') ?? [])
    // A gateway with `publish-hook` lines appends their digest.
    const [acl = '', hooks = ''] = textOf(digests.get('acl')).split('-')
    return {
      id: text('id'),
      number: number('number'),
      name: text('name'),
      version: text('version'),
      resp: textOf(addresses.get('resp')),
      http: textOf(addresses.get('http')),
      admin: textOf(addresses.get('admin')),
      startedAtMs: number('started'),
      clients: number('clients'),
      sessions: number('sessions'),
      subscriptions: number('subscriptions'),
      applied: text('applied'),
      isDraining: number('draining') === 1,
      isFenced: number('fenced') === 1,
      leaseMs: numberOf(fields.get('lease')),
      isSelf: number('self') === 1,
      digests: {
        issuers: textOf(digests.get('issuers')),
        acl,
        hooks,
        keys: textOf(digests.get('keys')),
      },
      clockSkewMs: number('clock-skew'),
      differingUsers: listOf(fields.get('differing-users') ?? []).map(textOf),
      differingCount: number('differing-users-count'),
    }
  })
}

/** Gateways tell each other once a second what they have applied: until it is this old, nobody is late. Milliseconds. */
const LATE_MS = 3_000

/** Reports whether a gateway that serves should have confirmed the last changes by now. */
export function isLate({ isFenced, behindMs }: WatchedGateway): boolean {
  return !isFenced && behindMs >= LATE_MS
}

/** For how long gateways are behind: two looks at them tell it, since the ids of changes alone do not. */
export class GatewayWatch {
  /** By id of a gateway that is behind: the change that it has to reach, and since when. */
  #behind = new Map<string, { readonly target: string; readonly sinceMs: number }>()

  /** @param nowMs Monotonic. */
  look(gateways: readonly Gateway[], nowMs: number): readonly WatchedGateway[] {
    const newest = gateways.reduce(
      (most, { applied }) => (isBefore(most, applied) ? applied : most),
      '',
    )
    const before = this.#behind
    this.#behind = new Map()
    return gateways.map((gateway) => {
      const { id, applied } = gateway
      const known = before.get(id)
      // A gateway that is busy all the time is never at the end, and yet not late.
      const state =
        known !== undefined && isBefore(applied, known.target)
          ? known
          : isBefore(applied, newest)
            ? { target: newest, sinceMs: nowMs }
            : undefined
      if (state === undefined) return { ...gateway, behindMs: 0 }
      this.#behind.set(id, state)
      return { ...gateway, behindMs: nowMs - state.sinceMs }
    })
  }
}

/** Reports whether a change came before another one; the empty id is before all. */
function isBefore(id: string, other: string): boolean {
  const [ms = 0, count = 0] = id.split('-').map(Number)
  const [otherMs = 0, otherCount = 0] = other.split('-').map(Number)
  return ms < otherMs || (ms === otherMs && count < otherCount)
}

/** Settings whose digests are compared, for people. */
const COMPARED = [
  ['issuers', 'token issuer'],
  ['acl', 'ACL'],
] as const

/** Reasons to look at the gateways, one sentence each, the worst first. */
export function warningsOf(gateways: readonly WatchedGateway[]): readonly string[] {
  const fenced: string[] = []
  const late: string[] = []
  const different: string[] = []
  const self = gateways.find(({ isSelf }) => isSelf)
  for (const gateway of gateways) {
    const { name, isSelf, isFenced, behindMs, digests } = gateway
    const trouble = troubleOf(gateway, self)
    if (trouble !== undefined) fenced.push(trouble)
    if (isLate(gateway)) {
      const span = showSeconds(behindMs / 1000)
      late.push(
        isSelf
          ? `This gateway has been lagging behind the other gateways for ${span}.`
          : `${name} has not confirmed the latest changes for ${span}.`,
      )
    }
    const settings = COMPARED.filter(([key]) => digests[key] !== self?.digests[key])
    if (settings.length > 0) {
      const titles = settings.map(([, title]) => title).join(' and ')
      different.push(
        `${name} has different ${titles} settings from this gateway: the same token may map to a different user there.`,
      )
    }
    if (!isFenced && self && digests.keys !== self.digests.keys) {
      different.push(
        `${name} trusts different token keys from this gateway: one of them may have missed a rotation. Install the same secrets and key files on both, and send SIGHUP.`,
      )
    }
    if (digests.hooks !== (self?.digests.hooks ?? '')) {
      different.push(
        `${name} has different publish-hook lines from this gateway: messages may be published unchecked at one of them.`,
      )
    }
  }
  const overridden = gateways.flatMap(differingUsersWarning)
  return [...fenced, ...late, ...overridden, ...different, ...gateways.flatMap(clockWarning)]
}

/** A gateway that is cut off from the upstream hears nothing of the others, and sees their leases run out. */
function isUnknown({ isSelf, isSilent, isFenced }: WatchedGateway, self?: WatchedGateway): boolean {
  const isCutOff = self?.isFenced === true || Boolean(self?.problems?.length)
  return !isSelf && isCutOff && (isSilent === true || isFenced)
}

/** Says why a gateway does not serve. */
function troubleOf(gateway: WatchedGateway, self: WatchedGateway | undefined): string | undefined {
  const { name, isSelf, isFenced, isSilent, isDraining, problems = [] } = gateway
  const who = isSelf ? 'This gateway' : name
  if (isUnknown(gateway, self))
    return `The state of ${name} is unknown: it cannot be reached while this gateway is not ready.`
  if (isFenced && isSelf) {
    const cause = problems.length > 0 ? ` Cause: ${problems.join('; ')}.` : ''
    return `This gateway is fenced: it cannot serve clients until it has synced revocations.${cause}`
  }
  if (isFenced)
    return `${name} is fenced or down: its lease has expired and it is not delivering messages.`
  if (isSilent)
    return `${name} is not responding: it is down, overloaded or cut off from the upstream.`
  return problems.length > 0 && !isDraining
    ? `${who} is not ready: ${problems.join('; ')}.`
    : undefined
}

function differingUsersWarning({ name, differingUsers, differingCount }: Gateway): string[] {
  if (differingCount === 0) return []
  const more = differingCount - differingUsers.length
  const users = differingUsers.join(', ') + (more > 0 ? ` and ${more} more` : '')
  return [
    `The configuration of ${name} differs from the shared users: ${users}. Run ACL LOAD there to apply its file to the fleet, or ACL SAVE to accept the shared users. Without an ACL file, use ACL SETUSER or CONFIG REWRITE.`,
  ]
}

/** The skew above which a gateway logs a warning, in ms. */
const SKEW_MS = 2_000

function clockWarning({ name, clockSkewMs }: Gateway): string[] {
  if (Math.abs(clockSkewMs) <= SKEW_MS) return []
  const span = showSeconds(Math.abs(clockSkewMs) / 1000)
  return [
    `The clock of ${name} is ${span} ${clockSkewMs > 0 ? 'ahead of' : 'behind'} the upstream's.`,
  ]
}

export const UNKNOWN_STATE = { text: 'unknown', rank: 'warn' } as const

/** Reports whether a gateway's figures are current, and not those of its last heartbeat. */
export function isHeard({ isSelf, isFenced, isSilent }: WatchedGateway): boolean {
  return isSelf || !(isFenced || isSilent)
}

/** State of a gateway in words, and whether it is good. */
export function stateOf(
  gateway: WatchedGateway,
  self?: WatchedGateway,
): {
  readonly text: string
  readonly rank: 'good' | 'warn' | 'bad'
} {
  if (isUnknown(gateway, self)) return UNKNOWN_STATE
  if (gateway.isFenced) return { text: 'fenced', rank: 'bad' }
  if (gateway.isSilent) return { text: 'no response', rank: 'bad' }
  if (isLate(gateway)) return { text: 'lagging', rank: 'bad' }
  if (gateway.isDraining) return { text: 'draining', rank: 'warn' }
  if (gateway.problems?.length) return { text: 'not ready', rank: 'bad' }
  return { text: 'serving', rank: 'good' }
}

/** All gateways together: `3 gateways, 1,204 clients, 1,190 sessions`. */
export function totalsOf(gateways: readonly WatchedGateway[]): string {
  const current = gateways.filter(isHeard)
  const sum = (key: 'clients' | 'sessions'): number =>
    current.reduce((total, { [key]: count }) => total + count, 0)
  return [
    plural(gateways.length, 'gateway'),
    plural(sum('clients'), 'client'),
    plural(sum('sessions'), 'session'),
  ].join(', ')
}

const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/

/**
 * The address of another gateway's console; undefined where it is not known, or leads to another machine from there than from here.
 *
 * @param page Of this console.
 */
export function consoleUrl(
  { admin, isSelf }: Gateway,
  self: Gateway | undefined,
  page: Pick<URL, 'protocol' | 'hostname'>,
): string | undefined {
  // Two machines may have the same address of their own.
  if (admin === '' || isSelf || admin === self?.admin) return undefined
  const host = admin.replace(/:\d+$/, '')
  if (LOOPBACK.test(host) && !LOOPBACK.test(page.hostname)) return undefined
  return `${page.protocol}//${admin}/`
}
