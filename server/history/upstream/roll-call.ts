import { formatPosition, parsePosition, type Position } from '../../../shared/protocol/position.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import { ROLL_CALL } from './erase-scripts.ts'
import { readMembers, type Member } from './members.ts'
import type { HistoryNames } from './names.ts'
import type { Recorder } from './recorder.ts'

/** A question is repeated so often, for gateways that have reconnected, and to learn of those that are gone. */
const REPEAT_MS = 250

interface RollCallParts {
  readonly clock: Clock
  readonly control: Pick<Control, 'self' | 'nodes'>
  readonly link: Pick<DataLink, 'run' | 'publish'>
  readonly names: HistoryNames
  readonly recorder: () => Pick<Recorder, 'barrier' | 'position'> | undefined
}

interface Round {
  /** Undefined until the upstream has sent the question. */
  asked: readonly Member[] | undefined
  /** By gateway id. */
  readonly answers: Map<string, string>
}

/** The ids of the other gateways that are not fenced, as a script argument. */
function leasedIds({ clock, control }: Pick<RollCallParts, 'clock' | 'control'>): string {
  const nowMs = clock.monotonicMs()
  return control.nodes.flatMap(({ id, leaseEndsMs }) => (leaseEndsMs > nowMs ? id : [])).join(' ')
}

/**
 * Asks all gateways how far they are. Unlike a call of the control plane, a question arrives on the connection that feeds the cache, so an
 * answer proves that the cache has everything before it.
 *
 * Messages in an inbox: `applied <gateway> <serial>`, `heard <gateway> <serial>`, `answer <gateway> <serial> <position or nothing>`.
 */
export class RollCall {
  readonly #parts: RollCallParts
  readonly #pending = new Map<string, (from: string, answer: string) => void>()
  #ownId: string | undefined
  #serial = 0
  #isStopped = false

  constructor(parts: RollCallParts) {
    this.#parts = parts
  }

  /**
   * Waits until each gateway has applied the scripts that this one has sent, or is fenced.
   *
   * @returns Those for which the time ran out; undefined if the upstream has not answered.
   */
  async applied(waitMs: number): Promise<readonly Member[] | undefined> {
    const missing = ({ asked, answers }: Round): Member[] | undefined =>
      asked?.filter(({ id }) => !answers.has(id))
    return missing(await this.#ask('applied', waitMs, (round) => missing(round)?.length === 0))
  }

  /** A position that covers every message published before the call; undefined if no recorder answers in time. */
  async heard(waitMs: number): Promise<Position | undefined> {
    const round = await this.#ask('heard', waitMs, ({ answers }) => answers.size > 0)
    const [answer = ''] = round.answers.values()
    return parsePosition(answer)
  }

  /** Takes a message of this gateway's inbox. */
  message(text: string): void {
    const [kind, from = '', serial = '', answer = ''] = text.split(' ')
    if (kind === 'answer') this.#pending.get(serial)?.(from, answer)
    else if (kind === 'applied') this.#answer(from, serial, '')
    else if (kind === 'heard') {
      const recorder = this.#parts.recorder()
      recorder?.barrier(() => {
        if (recorder.position) this.#answer(from, serial, formatPosition(recorder.position))
      })
    }
  }

  /** Ends each wait at its next repetition. */
  stop(): void {
    this.#isStopped = true
  }

  /** Kept, because `control.self` builds a whole record. */
  get #id(): string {
    return (this.#ownId ??= this.#parts.control.self.id)
  }

  #answer(to: string, serial: string, answer: string): void {
    const { link, names } = this.#parts
    const id = this.#id
    if (to === id) this.#pending.get(serial)?.(id, answer)
    else link.publish(names.inbox + to, `answer ${id} ${serial} ${answer}`)
  }

  #ask(
    kind: 'applied' | 'heard',
    waitMs: number,
    isDone: (round: Round) => boolean,
  ): Promise<Round> {
    const { clock, link } = this.#parts
    const serial = `${++this.#serial}`
    const round: Round = { asked: undefined, answers: new Map() }
    const endMs = clock.monotonicMs() + waitMs
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel()
        this.#pending.delete(serial)
        resolve(round)
      }
      const send = (): void => {
        if (this.#isStopped || clock.monotonicMs() >= endMs) return finish()
        const question = `${kind} ${this.#id} ${serial}`
        link.run(ROLL_CALL, [leasedIds(this.#parts), question], (reply) => {
          if (reply !== undefined) round.asked = readMembers(reply)
          if (isDone(round)) finish()
        })
      }
      const timer = clock.every(REPEAT_MS, send)
      this.#pending.set(serial, (from, answer) => {
        round.answers.set(from, answer)
        if (isDone(round)) finish()
      })
      send()
    })
  }
}
