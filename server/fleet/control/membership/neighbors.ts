import type { Clock } from '../../../foundation/base/clock.ts'
import { shown } from '../../../foundation/base/log.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { DEV_NAMESPACE_PREFIX } from '../../../foundation/config/tables/control.ts'
import type { ControlLine } from '../../upstream/control-line.ts'
import { namespaceOf } from '../../upstream/settings.ts'
import type { LocalState } from '../journal.ts'
import { controlNames } from '../names.ts'

const HOME_KEY = 'home'

/** A deployment that is starting, or whose keys were wiped, creates its namespace within this time. */
const SETTLE_MS = 3_000

interface NeighborsParts {
  readonly clock: Clock
  readonly settings: Settings
  readonly line: Pick<ControlLine, 'publishCommand' | 'subscriptions'>
  readonly state: LocalState
}

/** The other namespaces whose gateways are connected to the upstream. */
interface Sighting {
  readonly namespaces: readonly string[]
  /** Those that do not exist by now belong to rejected gateways, which serve no clients. */
  readonly isSettled: boolean
}

/**
 * Keeps a starting gateway from creating a deployment beside a running one. Pub/Sub ignores database numbers and namespaces, so the users
 * of each would receive the messages of the other.
 *
 * Joining a namespace that exists is always allowed, and so is restoring one's own: otherwise staging could lock production out.
 */
export class Neighbors {
  /** For `/readyz`. It lasts, or this gateway would slip in while the other deployment restarts. */
  problem: string | undefined
  readonly #parts: NeighborsParts
  readonly #home: string
  #settlesMs: number | undefined

  constructor(parts: NeighborsParts) {
    this.#parts = parts
    this.#home = `${parts.settings.text('upstream')} ${namespaceOf(parts.settings)}`
  }

  /** The operator has not chosen a namespace, and this gateway has never been in it at this upstream. */
  get mustCheck(): boolean {
    const { settings, state } = this.#parts
    const isChosen = settings.source('upstream-namespace').kind !== 'default'
    return !isChosen && state.get(HOME_KEY) !== this.#home
  }

  /** Call when the upstream has accepted a heartbeat. */
  joined(): void {
    if (this.mustCheck) void this.#parts.state.set(new Map([[HOME_KEY, this.#home]]))
  }

  /** Finds them by the channel of entries, to which every gateway subscribes. */
  async find(): Promise<Sighting> {
    const { clock, line, settings } = this.#parts
    const pattern = controlNames('*').entries
    const [head = '', tail = ''] = pattern.split('*')
    const space = line.publishCommand === 'SPUBLISH' ? 'shard' : 'channel'
    const { value, isWhole } = await line.subscriptions.reservedNames(space, pattern)
    if (value === undefined || !isWhole) return { namespaces: [], isSettled: isWhole }
    const own = namespaceOf(settings)
    const all = value.map((channel) => channel.slice(head.length, -tail.length))
    const namespaces = all.filter((name) => name !== own && !name.startsWith(DEV_NAMESPACE_PREFIX))
    // Once this gateway is listed itself, one that starts at the same time cannot miss it.
    if (namespaces.length === 0 && all.includes(own)) return { namespaces, isSettled: true }
    this.#settlesMs ??= clock.monotonicMs() + SETTLE_MS
    return { namespaces, isSettled: clock.monotonicMs() >= this.#settlesMs }
  }

  /** Call with a namespace from {@link find} that exists. */
  reject(neighbor: string): void {
    const [name = '', database = '0'] = neighbor.split('/')
    this.problem =
      `upstream: this Redis already serves another deployment (${shown(`namespace ${name} on database ${database}`)}). ` +
      "Pub/Sub ignores database numbers, so each one's users would receive the other's messages. " +
      'Use another Redis server, or set upstream-namespace to accept the sharing. Then restart this gateway'
  }
}
