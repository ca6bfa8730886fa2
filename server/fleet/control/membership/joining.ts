import type { Clock } from '../../../foundation/base/clock.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import { namespaceOf } from '../../upstream/settings.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { MARKS, type Edit, type SharedPart } from '../part.ts'
import { nextVersion, splitKey, type Register } from '../register.ts'

interface JoiningHost {
  /** The upstream's clock. */
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly log: Logger
  readonly settings: Settings
  readonly parts: ReadonlyMap<string, SharedPart>
  readonly ledger: Ledger
  readonly seedUuid: () => string
  /** Commits registers. @returns False if it has to be tried again. */
  readonly supply: (registers: readonly Register[], mode: 'edit' | 'merge') => Promise<boolean>
}

/** Commits what a starting gateway brings to its namespace: the seed of a new namespace, and changes made while the gateway was down. */
export class Joining {
  readonly #host: JoiningHost
  /** Fixed for all attempts, so that a retry recognizes its own marks and finishes the seed. */
  #uuid: string | undefined
  #hasCreated = false
  #isDone = false

  constructor(host: JoiningHost) {
    this.#host = host
  }

  /** This gateway seeded the namespace from its own configuration. */
  get hasCreated(): boolean {
    return this.#hasCreated
  }

  /** A gateway that has the namespace's state may always restore it. */
  get mayCreate(): boolean {
    const { settings, ledger } = this.#host
    return (
      settings.boolean('upstream-create-namespace') ||
      this.#parts.some((part) => ledger.stampOf(markOf(part)) !== undefined)
    )
  }

  /** Call after the namespace's state has been read. @returns False if it has to be read and tried again. */
  async run(): Promise<boolean> {
    const { clock, ledger, log, settings } = this.#host
    if (this.#isDone) return true
    if (!this.mayCreate) return false
    const uuid = (this.#uuid ??= this.#host.seedUuid())
    for (const part of this.#parts) {
      if (!(await this.#seed(part, uuid)) || !(await this.#commit(part.offlineEdits?.())))
        return false
    }
    this.#isDone = true
    const [first] = this.#parts
    if (first !== undefined && ledger.stampOf(markOf(first))?.uuid === uuid) {
      this.#hasCreated = true
      log.warn(
        { namespace: namespaceOf(settings), directives: ['upstream-create-namespace'] },
        'created the namespace at the upstream from the local configuration. Unless this is its first start, earlier revocations and ' +
          "user changes are missing; 'upstream-create-namespace no' prevents this",
      )
    }
    for (const part of this.#parts) part.joined?.(clock.wallMs())
    return true
  }

  /** Call at each heartbeat, while the log is applied up to its end. */
  async commitDue(): Promise<void> {
    if (this.#isDone) for (const part of this.#parts) await this.#commit(part.dueEdits?.())
  }

  get #parts(): SharedPart[] {
    return [...this.#host.parts.values()].filter(({ prefix }) => prefix !== MARKS)
  }

  /** The mark is in the first batch, so only one of several first gateways seeds a part. */
  async #seed(part: SharedPart, uuid: string): Promise<boolean> {
    const { scheduler, ledger, supply } = this.#host
    const slice = scheduler.timeSlice()
    const keyOf = (name: string): string => `${part.prefix}:${name}`
    const isKnown = (name: string): boolean => ledger.stampOf(keyOf(name)) !== undefined
    const mark = ledger.stampOf(markOf(part))
    const registers: Register[] = []
    if (mark === undefined) registers.push({ key: markOf(part), version: 1, uuid, value: 'shared' })
    for (const stray of part.strays(isKnown, mark === undefined || mark.uuid === uuid)) {
      if (stray) registers.push({ key: keyOf(stray.name), version: 1, uuid, value: stray.value })
      if (slice.isOver) await slice.next()
    }
    return supply(registers, 'edit')
  }

  #commit(edits: readonly Edit[] = []): Promise<boolean> {
    const { clock, ledger, supply } = this.#host
    const registers = edits.map(({ key, value, isSeed }) => {
      if (isSeed) return { key, value, uuid: this.#uuid ?? '', version: 1 }
      return { key, value, uuid: '', version: nextVersion(ledger.stampOf(key), clock.wallMs()) }
    })
    return supply(registers, 'merge')
  }
}

/** The part that holds the marks. */
export function marksPart(marked: Map<string, string>): SharedPart {
  return {
    prefix: MARKS,
    names: () => marked.keys(),
    valueOf: (name) => marked.get(name),
    strays: () => [],
    accepts: () => true,
    apply: (registers) => {
      for (const { key, value = '' } of registers) marked.set(splitKey(key)[1], value)
      return 0
    },
  }
}

function markOf({ prefix }: SharedPart): string {
  return `${MARKS}:${prefix}`
}
