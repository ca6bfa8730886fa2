import { silentLog, type Logger } from '../../../server/foundation/base/log.ts'
import { payloadOf, type Payload } from '../../../server/core/delivery/segment.ts'
import type { PublishSpace, Message } from '../../../server/core/pubsub/registry.ts'
import type { Space } from '../../../server/core/pubsub/subscriber.ts'
import type { ErrorLine } from '../../../server/core/resp/reply-writer.ts'
import { compileGlob } from '../../../shared/base/glob.ts'
import { LOCAL_STATUS } from '../../../server/fleet/broker/status.ts'
import {
  Broker,
  type Gap,
  type PendingNames,
  type PublishAnswer,
} from '../../../server/fleet/broker/broker.ts'
import type { Directives } from '../core/settings.ts'
import { TestCore } from '../core/test-core.ts'

/** A message as the upstream got it; texts are byte strings. */
export interface SentMessage {
  readonly space: PublishSpace
  readonly key: string
  readonly payload: string
}

/** Messages that are to be answered together: one of PUBLISH, or those of one transaction. */
interface Flight {
  readonly messages: readonly SentMessage[]
  readonly done: (answers: readonly PublishAnswer[]) => void
}

interface Want {
  readonly space: Space
  readonly names: readonly string[]
  readonly done: (failure: ErrorLine | undefined) => void
}

const RESERVED = '{respcast:'

/** An upstream that answers, confirms and delivers when the test says so, in the order of the calls. */
export class FakeBroker extends Broker {
  #isFull = false
  /** Answers every message at once with this, as while the upstream is away. */
  refusal: ErrorLine | undefined
  /** Names of these spaces are in force at once. */
  readonly inForce = new Set<Space>()
  readonly flights: Flight[] = []
  readonly wants: Want[] = []
  /** Names of those that do not wait any more. */
  readonly cancelled: (readonly string[])[] = []
  #waiting: (() => void)[] = []
  readonly #gapListeners: ((gap: Gap) => void)[] = []

  override get isFull(): boolean {
    return this.#isFull
  }

  override set isFull(isFull: boolean) {
    this.#isFull = isFull
  }

  /** Messages that are not answered yet. */
  get inFlight(): SentMessage[] {
    return this.flights.flatMap(({ messages }) => messages)
  }

  publish(
    { space, key, payload }: Message,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    if (this.refusal !== undefined) return this.refusal
    const messages = [{ space, key, payload: textOf(payload) }]
    this.flights.push({ messages, done: ([answer]) => done(answer as PublishAnswer) })
    return undefined
  }

  override publishAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined {
    const { refusal } = this
    if (refusal !== undefined) return messages.map(() => refusal)
    this.flights.push({
      messages: messages.map((one) => ({ ...one, payload: textOf(one.payload) })),
      done,
    })
    return undefined
  }

  /** Answers the oldest messages that were sent together, one answer for each of them. */
  answer(...answers: readonly PublishAnswer[]): void {
    this.answerAt(0, ...answers)
  }

  /** As {@link answer}, for those that are `at`-th in line. */
  answerAt(at: number, ...answers: readonly PublishAnswer[]): void {
    const [flight] = this.flights.splice(at, 1)
    if (flight?.messages.length !== answers.length) throw new Error('not one answer for each')
    flight.done(answers)
  }

  override want(
    space: Space,
    names: readonly string[],
    done: (failure: ErrorLine | undefined) => void,
  ): PendingNames | ErrorLine | undefined {
    if (this.inForce.has(space)) return undefined
    const want = { space, names, done }
    this.wants.push(want)
    return {
      cancel: () => {
        this.wants.splice(this.wants.indexOf(want), 1)
        this.cancelled.push(names)
      },
    }
  }

  /** Puts the names in force that have waited longest. */
  confirm(failure?: ErrorLine): void {
    const want = this.wants.shift()
    if (!want) throw new Error('no names wait')
    want.done(failure)
  }

  /** A message comes from the upstream. @returns The local receivers. */
  receive(key: string, payload: string, space: PublishSpace = 'channel'): number {
    return this.deliver({ space, key, payload: payloadOf(Buffer.from(payload, 'latin1')) })
  }

  override whenRoom(callback: () => void): void {
    if (this.isFull) this.#waiting.push(callback)
    else callback()
  }

  makeRoom(): void {
    this.isFull = false
    for (const callback of this.#waiting.splice(0)) callback()
  }

  override reservedError(space: Space, name: string): ErrorLine | undefined {
    return (space === 'pattern' ? compileGlob(name).literalHead : name).startsWith(RESERVED)
      ? "ERR names that begin with '{respcast:' are reserved"
      : undefined
  }

  override onGap(listener: (gap: Gap) => void): void {
    this.#gapListeners.push(listener)
  }

  announce(gap: Gap): void {
    for (const listener of this.#gapListeners) listener(gap)
  }
}

/** A core behind a fake upstream. */
export function coreWithUpstream(
  directives: Directives = {},
  log: Logger = silentLog(),
): { server: TestCore; upstream: FakeBroker } {
  let upstream: FakeBroker | undefined
  const server = new TestCore(directives, log, undefined, (registry) => {
    upstream = new FakeBroker(registry)
    return { broker: upstream, status: LOCAL_STATUS, controlLine: undefined }
  })
  return { server, upstream: upstream as FakeBroker }
}

function textOf(payload: Payload): string {
  const bytes = Buffer.alloc(payload.length)
  payload.copy(bytes, 0)
  return bytes.toString('latin1')
}
