import { compileGlob } from '../../shared/base/glob.ts'
import type { CommandCatalog } from '../access/acl/catalog.ts'
import type { Clock, Timer } from '../foundation/base/clock.ts'
import { keptSecondsOf, type PeerLog } from '../foundation/base/log.ts'
import type { Progress, Scheduler } from '../foundation/base/scheduler.ts'
import { addTo, deleteFrom } from '../foundation/base/set-map.ts'
import type { Client } from '../access/client/client.ts'
import { ruleOfSession } from '../access/client/lost-subscriptions.ts'
import type { Settings } from '../foundation/config/settings.ts'
import { SortedList } from '../foundation/base/sorted-list.ts'
import type { CompiledGrant } from '../access/token/grant/grants.ts'
import { nameKey, nameKeys, namesOf, type Revocation } from '../access/token/revoke/revocation.ts'
import type { TokenSessions } from '../access/token/session/sessions.ts'
import type { LocalMember, LocalRooms } from './store.ts'

const CHECK_MS = 500

/** Members in their grace period. Beyond this, those closest to its end leave early. */
const MAX_IN_GRACE = 500_000

/** The name that every token has. */
const EVERYONE = nameKey('all', '')

/** The rest of a member's last closed connection: enough to notice a revocation. */
export interface ClosedSubscription extends Pick<Client, 'identity' | 'overlay'> {
  readonly grant: CompiledGrant
  readonly space: 'channel' | 'follow'
}

interface Grace extends ClosedSubscription {
  readonly member: LocalMember
  /** Monotonic milliseconds. */
  readonly untilMs: number
}

export interface GracesParts {
  readonly catalog: CommandCatalog
  readonly clock: Clock
  readonly config: Settings
  readonly peerLog: PeerLog
  readonly scheduler: Scheduler
  readonly tokens: Pick<TokenSessions, 'revocations'>
}

/** The members in their grace period. A member costs work only when its period ends, or when a revocation names its token or room. */
export class Graces {
  readonly #parts: GracesParts
  readonly #rooms: Pick<LocalRooms, 'room'>
  readonly #ended: (member: LocalMember) => void
  readonly #byMember = new Map<LocalMember, Grace>()
  readonly #byEnd = new SortedList<Grace>(
    (a, b) => a.untilMs - b.untilMs || a.member.serial - b.member.serial,
  )
  readonly #byGrant = new Map<CompiledGrant, Set<Grace>>()
  /** By each name that a revocation can use for their token. */
  readonly #grants = new Map<string, Set<CompiledGrant>>()
  /** Names of tokens, and rooms, that revocations have hit since the last check. */
  readonly #revokedNames = new Set<string>()
  readonly #revokedRooms = new Set<string>()
  #timer: Timer | undefined
  #check: Progress | undefined

  /** @param ended Called for a period that ends by itself. */
  constructor(
    parts: GracesParts,
    rooms: Pick<LocalRooms, 'room'>,
    ended: (member: LocalMember) => void,
  ) {
    this.#parts = parts
    this.#rooms = rooms
    this.#ended = ended
    parts.tokens.revocations.onAdded = (record) => this.#revoked(record)
  }

  has(member: LocalMember): boolean {
    return this.#byMember.has(member)
  }

  /** Begins or renews a member's period, unless the subscription is no longer allowed. */
  begin(member: LocalMember, closed: ClosedSubscription): void {
    const { clock, config, peerLog } = this.#parts
    const graceMs = config.seconds('presence-grace') * 1000
    const grace = { ...closed, member, untilMs: clock.monotonicMs() + graceMs }
    if (graceMs === 0 || !this.#isAllowed(grace)) return
    this.cancel(member)
    this.#byMember.set(member, grace)
    this.#byEnd.add(grace)
    if (addTo(this.#byGrant, grace.grant, grace)) {
      for (const name of keysOf(grace.grant)) addTo(this.#grants, name, grace.grant)
    }
    this.#timer ??= clock.every(CHECK_MS, () => this.#tick())
    const first = this.#byEnd.first
    if (this.#byMember.size <= MAX_IN_GRACE || first === undefined) return
    const keptMs = grace.untilMs - first.untilMs
    if (keptMs < graceMs)
      peerLog.warnOfLoss('graces', () => ({ keptSeconds: keptSecondsOf(keptMs) }))
    this.#end(first)
  }

  cancel(member: LocalMember): void {
    const grace = this.#byMember.get(member)
    if (grace === undefined) return
    this.#byMember.delete(member)
    this.#byEnd.delete(grace)
    if (deleteFrom(this.#byGrant, grace.grant, grace)) {
      for (const name of keysOf(grace.grant)) deleteFrom(this.#grants, name, grace.grant)
    }
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #revoked(record: Revocation): void {
    if (this.#byMember.size === 0 || record.only === 'publish') return
    const { kind, scope, target } = record
    if (kind !== 'channel') {
      for (const name of nameKeys(record)) this.#revokedNames.add(name)
    } else if (scope) this.#revokedNames.add(nameKey(scope.kind, scope.name))
    else {
      const { isLiteral, literalHead } = compileGlob(target)
      if (isLiteral) this.#revokedRooms.add(literalHead)
      else this.#revokedNames.add(EVERYONE)
    }
  }

  #tick(): void {
    if (this.#byMember.size === 0) {
      this.#timer?.cancel()
      this.#timer = undefined
    } else if (this.#check?.isDone !== false) {
      this.#check = this.#parts.scheduler.forEach(this.#endDue(), () => {})
    }
  }

  /** Ends the periods that are over or revoked, one per step. */
  *#endDue(): IterableIterator<void> {
    const nowMs = this.#parts.clock.monotonicMs()
    for (
      let first = this.#byEnd.first;
      first && first.untilMs <= nowMs;
      first = this.#byEnd.first
    ) {
      yield this.#end(first)
    }
    for (const name of takeEach(this.#revokedNames)) {
      for (const grant of this.#grants.get(name) ?? []) {
        for (const grace of this.#byGrant.get(grant) ?? []) yield this.#authorize(grace)
      }
    }
    for (const room of takeEach(this.#revokedRooms)) {
      for (const member of this.#rooms.room(room)?.values() ?? []) {
        yield this.#authorize(this.#byMember.get(member))
      }
    }
  }

  #authorize(grace: Grace | undefined): void {
    if (grace && !this.#isAllowed(grace)) this.#end(grace)
  }

  /** A connection that is closed for one lost channel keeps its grace period in the others. */
  #isAllowed(grace: Grace): boolean {
    const { catalog, tokens } = this.#parts
    if (tokens.revocations.refusing(grace.grant)) return false
    return ruleOfSession(grace, catalog)(grace.space, grace.member.room, '') === undefined
  }

  #end({ member }: Grace): void {
    this.cancel(member)
    this.#ended(member)
  }
}

function keysOf(grant: CompiledGrant): string[] {
  return namesOf(grant).map(([kind, name]) => nameKey(kind, name))
}

/** Removes the present items one at a time. An item that is added again, or whose loop body throws, waits for the next call. */
function* takeEach<T>(items: Set<T>): IterableIterator<T> {
  for (const item of Array.from(items)) {
    let isDone = false
    items.delete(item)
    try {
      yield item
      isDone = true
    } finally {
      if (!isDone) items.add(item)
    }
  }
}
