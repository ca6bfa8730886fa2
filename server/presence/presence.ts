import { compileGlob, type Glob } from '../../shared/base/glob.ts'
import type { Broker } from '../fleet/broker/broker.ts'
import type { DataLine } from '../fleet/upstream/data-line.ts'
import type { Control } from '../fleet/control/control.ts'
import { Events } from './events.ts'
import { Members, type MembersParts } from './members.ts'
import { MemoryPresenceStore } from './memory-store.ts'
import type { PresenceStore } from './store.ts'
import { UpstreamPresenceStore } from './upstream/upstream-store.ts'
import { Watchers } from './watchers.ts'

interface PresenceParts extends Omit<MembersParts, 'hasRule'> {
  readonly broker: Broker
  readonly control: Control
  /** Undefined on a standalone server. */
  readonly line: DataLine | undefined
}

/** Who is in which room, and the events for backends. Without a rule it tracks nothing and opens no connection. */
export class Presence {
  readonly events: Events
  readonly members: Members
  readonly store: PresenceStore
  readonly watchers: Watchers
  /** The rooms are in the upstream. */
  readonly isShared: boolean
  readonly #rules: readonly Glob[]

  constructor(parts: PresenceParts) {
    const { config, line, tokens } = parts
    const maxList = config.integer('presence-max-list')
    this.#rules = config.lines('presence').map(([glob = '']) => compileGlob(glob))
    const events = new Events(parts)
    const local = new Members({ ...parts, hasRule: (room) => this.hasRule(room) })
    this.events = events
    this.members = local
    this.isShared = line !== undefined && this.#rules.length > 0
    this.store =
      line && this.isShared
        ? new UpstreamPresenceStore({ ...parts, events, line, local })
        : new MemoryPresenceStore(local, events, maxList, parts.clock)
    this.watchers = new Watchers({ ...parts, store: this.store, maxList })
    if (this.#rules.length > 0) local.track(this.store)
    if (events.hasSessions) tokens.onChange((change) => events.sessionChanged(change))
  }

  get ruleCount(): number {
    return this.#rules.length
  }

  get problems(): readonly string[] {
    return [...this.store.problems, ...this.events.problems]
  }

  /** @param room A byte string. */
  hasRule(room: string): boolean {
    return this.#rules.some((glob) => glob.matches(room))
  }

  start(): void {
    this.store.start()
  }

  /** Publishes the last events of a server whose sessions are closed. Members that no upstream keeps leave now, or they never would. */
  flush(): Promise<void> {
    if (!this.isShared) this.members.clear()
    return this.events.flush()
  }

  stop(): Promise<void> {
    this.events.stop()
    this.members.stop()
    this.watchers.stop()
    return this.store.stop()
  }
}
