import { CONFIRM_MS } from '../../../shared/protocol/fleet.ts'
import { comparePositions, type Position } from '../../../shared/protocol/position.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import { itemsOf, numbersOf, textOf } from '../../fleet/upstream/replies.ts'
import type { Script } from '../../fleet/upstream/script.ts'
import { UNAVAILABLE, type ChannelPage, type HistoryStore } from '../store.ts'
import { DELETE, SCAN } from './erase-scripts.ts'
import type { Member } from './members.ts'
import type { Policy } from './policy.ts'
import type { RollCall } from './roll-call.ts'
import { READ, TRIM } from './scripts.ts'

/** Bounds the time for which one call of the script blocks the upstream. */
const POSITIONS_PER_CALL = 1_000

/** The longest wait for the recorders, and the time between two reads of the head meanwhile. */
const RECORDED_MS = 4_000
const POLL_MS = 5

interface EraserParts {
  readonly clock: Clock
  readonly control: Pick<Control, 'refusal'>
  readonly link: Pick<DataLink, 'run'>
  readonly policy: () => Policy
  readonly rollCall: Pick<RollCall, 'applied' | 'heard'>
  readonly store: Pick<HistoryStore, 'head' | 'shared'>
}

/** XTRIM, XDEL and XSCAN on a gateway. See `HistoryStore`. */
export class Eraser {
  readonly #parts: EraserParts

  constructor(parts: EraserParts) {
    this.#parts = parts
  }

  async trim(channel: string): Promise<number | ErrorLine> {
    // It erases even if the recorders cannot write, because that frees an upstream above `maxmemory`.
    if (!this.#parts.store.shared?.isPaused) await this.#untilRecorded()
    const reply = await this.#run(TRIM, [...this.#limits(), channel])
    return typeof reply === 'number' ? this.#confirm(reply) : UNAVAILABLE
  }

  async delete(channel: string, positions: readonly Position[]): Promise<number | ErrorLine> {
    let count = 0
    for (let at = 0; at < positions.length; at += POSITIONS_PER_CALL) {
      const ids = positions
        .slice(at, at + POSITIONS_PER_CALL)
        .flatMap(({ epoch, number }) => [`${epoch}`, `${number}`])
      const args = [...this.#limits(), channel, ...ids]
      const reply = await this.#run(DELETE, args)
      if (typeof reply !== 'number') return UNAVAILABLE
      count += reply
    }
    return this.#confirm(count)
  }

  async scan(cursor: string, count: number): Promise<ChannelPage | ErrorLine> {
    if (Number(cursor) === 0 && !(await this.#untilRecorded())) return UNAVAILABLE
    const [next, found] = itemsOf(await this.#run(SCAN, [cursor, `${count}`]))
    if (next === undefined) return UNAVAILABLE
    const { rules } = this.#parts.policy()
    // A channel that has lost its rule stays in the upstream until the next sweep.
    const channels = itemsOf(found).map(textOf)
    return { cursor: textOf(next), channels: channels.filter((name) => rules.match(name)) }
  }

  /** Also runs if nothing was removed, since that may be the retry of a command that was not confirmed. */
  async #confirm(count: number): Promise<number | ErrorLine> {
    const { control, rollCall } = this.#parts
    const missing = await rollCall.applied(CONFIRM_MS)
    // A fenced gateway does not know the leases of the others.
    if (missing?.length === 0 && control.refusal === undefined) return count
    const names = missing?.length ? namesOf(missing) : 'the other gateways'
    return `NOREPLICAS removed from the upstream, but not confirmed by ${names}: repeat the command`
  }

  /** Waits until the messages that were published before the call are in the upstream. @returns False if the time ran out. */
  async #untilRecorded(): Promise<boolean> {
    const { clock, rollCall } = this.#parts
    const endMs = clock.monotonicMs() + RECORDED_MS
    const heard = await rollCall.heard(RECORDED_MS)
    if (heard === undefined) return false
    for (;;) {
      const reply = await this.#run(READ, [])
      const [epoch = 0, number = 0] = numbersOf(reply)
      if (comparePositions({ epoch, number }, heard) >= 0) return true
      if (reply === undefined || clock.monotonicMs() >= endMs) return false
      await new Promise<void>((resolve) => clock.after(POLL_MS, resolve))
    }
  }

  #limits(): string[] {
    const { policy, store } = this.#parts
    return [`${store.head.epoch}`, ...policy().limits]
  }

  #run(script: Script, args: readonly string[]): Promise<RespValue | undefined> {
    return new Promise((resolve) => this.#parts.link.run(script, args, resolve))
  }
}

function namesOf(members: readonly Member[]): string {
  return members
    .map(({ name }) => name)
    .toSorted()
    .join(', ')
}
