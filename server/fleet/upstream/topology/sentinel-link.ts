import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../../foundation/base/clock.ts'
import { shown } from '../../../foundation/base/log.ts'
import { Connection, type LinkState, type LinkHost } from '../connection.ts'
import { nodeText, type Node } from '../node.ts'
import { textOf, withRemedy, isDenied } from '../replies.ts'
import { onAnswer } from '../reply-queue.ts'

/** A sentinel's word on the master. */
export interface Vote {
  /** Undefined: it knows no master of that name. */
  readonly node: Node | undefined
  /** Monotonic milliseconds: when it was asked. */
  readonly askedMs: number
}

/** A sentinel is asked so often, in ms. */
const ASK_MS = 1_000
/** After this silence, its last answer no longer counts. */
const DEADLINE_SECONDS = 3

/** Sentinels tell here which master they have replaced by which. */
const EVENTS = '+switch-master'

/** The connection to one sentinel, which is asked for the master again and again, and at once when it tells of another. */
export class SentinelLink {
  readonly #host: LinkHost
  readonly #masterName: string
  readonly #changed: () => void
  readonly #connection: Connection
  #timer: Timer | undefined
  #vote: Vote | undefined
  /** Why it gives no answer though it is connected, a sentence. */
  #refusal: string | undefined

  /** @param changed Called when the vote, its time included, or {@link problem} has changed. */
  constructor(host: LinkHost, masterName: string, changed: () => void) {
    this.#host = host
    this.#masterName = masterName
    this.#changed = changed
    this.#connection = new Connection('sentinel', host, {
      deadlineSeconds: DEADLINE_SECONDS,
      isReply: ({ items }) => textOf(items[0]) === 'subscribe',
      up: () => this.#up(),
      down: () => {
        this.#timer?.cancel()
        this.#vote = this.#refusal = undefined
        changed()
      },
      message: (_space, _source, _channel, payload) => this.#event(payload.kept()),
    })
  }

  /** Its last answer; undefined while it is not connected, and before the first. */
  get vote(): Vote | undefined {
    return this.#vote
  }

  get state(): LinkState {
    return this.#connection.state
  }

  /** One sentence if it gives no answer. */
  get problem(): string | undefined {
    return this.#connection.problem ?? this.#refusal
  }

  connectTo(node: Node): void {
    this.#connection.connectTo(node)
  }

  stop(): void {
    this.#connection.stop()
  }

  #up(): void {
    const subscribed = (value: RespValue): void => {
      if (!isError(value)) return
      this.#host.log.warn(
        { reply: value.message, directives: ['upstream-sentinel-user'] },
        `upstream-sentinel-user: ${this.#text()} rejected SUBSCRIBE, so failover detection is delayed by a second: grant this user +subscribe and the channel ${EVENTS}`,
      )
    }
    this.#connection.ask(onAnswer(subscribed), ['SUBSCRIBE', EVENTS])
    this.#ask()
    this.#timer = this.#host.clock.every(ASK_MS, () => this.#tick())
  }

  #ask(): void {
    const askedMs = this.#host.clock.monotonicMs()
    const answered = (value: RespValue): void => {
      if (isError(value)) this.#refuse(value.message)
      else {
        this.#refusal = undefined
        this.#vote = { node: nodeOf(value), askedMs }
      }
      this.#changed()
    }
    this.#connection.ask(onAnswer(answered), [
      'SENTINEL',
      'GET-MASTER-ADDR-BY-NAME',
      this.#masterName,
    ])
  }

  #tick(): void {
    const [pending] = this.#connection.pending
    if (pending === undefined) this.#ask()
  }

  /** `<name> <old host> <old port> <new host> <new port>` */
  #event(payload: Buffer): void {
    if (payload.toString('latin1').split(' ', 1)[0] === this.#masterName) this.#ask()
  }

  #refuse(line: string): void {
    this.#vote = undefined
    const rejected = `${this.#text()} rejected SENTINEL (${shown(line)})`
    const refusal = isDenied(line)
      ? `upstream-sentinel-user: ${rejected}: grant this user +sentinel|get-master-addr-by-name`
      : withRemedy(`upstream: ${rejected}`, line)
    if (refusal !== this.#refusal) this.#host.log.warn({ role: 'sentinel' }, refusal)
    this.#refusal = refusal
  }

  #text(): string {
    const { node } = this.#connection
    return node === undefined ? 'the sentinel' : nodeText(node)
  }
}

/** Reads a host and a port. @returns Undefined for null, and for anything that is no address. */
function nodeOf(value: RespValue): Node | undefined {
  if (!Array.isArray(value)) return undefined
  const [host, port] = (value as readonly RespValue[]).map(textOf)
  if (host === undefined || host === '' || !/^\d{1,5}$/.test(port ?? '')) return undefined
  return { host: host.toLowerCase(), port: Number(port) }
}
