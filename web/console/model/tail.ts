import { computed, signal, type Signal } from '@preact/signals'
import type { Message, Subscription, SubscriptionKind } from '../../client/index.ts'
import type { PasswordClient } from '../../client/password-client.ts'
import type { CommandLog } from './command-log.ts'
import { commandText } from './commands.ts'
import { errorText, messageOf } from './errors.ts'
import { hexText } from './format.ts'
import { labelOf, strictText, wholeCharacters } from './reply.ts'

/** Number of messages that are kept. */
export const MAX_MESSAGES = 200

/** Number of bytes kept of each payload. */
const MAX_KEPT_BYTES = 4_096

/** Interval at which new messages are shown. A busy channel has more than a page can draw. Milliseconds. */
const FLUSH_MS = 200

/** Interval over which the rate is measured. Milliseconds. */
const RATE_MS = 1_000

/** The commands that subscribe and unsubscribe. */
export const SUBSCRIBE_COMMANDS: Readonly<Record<SubscriptionKind, string>> = {
  channel: 'SUBSCRIBE',
  pattern: 'PSUBSCRIBE',
  shard: 'SSUBSCRIBE',
}

/** A message kept by the tail. */
export interface TailMessage {
  /** Counts up within a tail. */
  readonly id: number
  /** Milliseconds since 1970. */
  readonly atMs: number
  readonly channel: Uint8Array
  readonly kind: 'channel' | 'shard'
  /** The start of it. */
  readonly payload: Uint8Array
  /** The length of the whole payload. */
  readonly bytes: number
}

/** The channel, pattern or shard channel of a tail. */
interface TailTarget {
  readonly kind: SubscriptionKind
  readonly name: Uint8Array
  /** For people. */
  readonly label: string
}

/** State of a tail. */
interface TailView {
  readonly target: TailTarget | undefined
  /** `refused`: {@link TailView.problem} says why. */
  readonly status: 'idle' | 'pending' | 'live' | 'refused'
  readonly problem: string
  readonly messages: readonly TailMessage[]
  /** Messages since the start, including those no longer kept. */
  readonly received: number
  /** Messages that came while it was paused. */
  readonly held: number
  /** Messages per second; undefined until it is measured. */
  readonly perSecond: number | undefined
}

const IDLE: TailView = {
  target: undefined,
  status: 'idle',
  problem: '',
  messages: [],
  received: 0,
  held: 0,
  perSecond: undefined,
}

/** Listens to one channel, pattern or shard channel, and keeps its newest messages, also while other views are shown. */
export class Tail {
  readonly view = signal<TailView>(IDLE)
  /** It listens, or is about to. */
  readonly isOn = computed(() => ['live', 'pending'].includes(this.view.value.status))
  readonly paused = signal(false)
  readonly #client: PasswordClient
  readonly #log: CommandLog
  #subscription: Subscription | undefined
  #messages: TailMessage[] = []
  #received = 0
  #heldFrom = 0
  #sinceRate = 0
  #rateTimer: ReturnType<typeof setInterval> | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(client: PasswordClient, log: CommandLog) {
    this.#client = client
    this.#log = log
  }

  /** Listens to a name instead of the previous one. */
  start(kind: SubscriptionKind, name: Uint8Array): void {
    this.stop()
    this.clear()
    this.paused.value = false
    const target = { kind, name, label: labelOf(name) }
    this.view.value = { ...IDLE, target, status: 'pending' }
    const subscription = this.#subscribe(kind, name)
    this.#subscription = subscription
    this.#measureRate()
    const end = this.#log.begin(commandText([SUBSCRIBE_COMMANDS[kind], name]), 'user')
    subscription.ready.then(
      () => end('ok', 'subscribed'),
      (error: unknown) => {
        const problem = errorText(error)
        end('error', messageOf(error))
        if (this.#subscription === subscription) {
          this.view.value = { ...this.view.value, status: 'refused', problem }
        }
      },
    )
    subscription.addEventListener('status', ({ detail }) => {
      if (this.#subscription !== subscription || detail === 'ended') return
      const status = detail === 'denied' ? 'refused' : detail
      const problem = this.view.value.problem || 'Your user may not subscribe to this name.'
      this.view.value = { ...this.view.value, status, problem: detail === 'denied' ? problem : '' }
    })
  }

  stop(): void {
    const { target } = this.view.value
    if (!this.#subscription || !target) return
    const end = this.#log.begin(commandText([unsubscribeCommand(target.kind), target.name]), 'user')
    void this.#subscription.unsubscribe().then(() => end('ok', 'unsubscribed'))
    this.#subscription = undefined
    clearInterval(this.#rateTimer)
    this.#flush()
    this.view.value = { ...this.view.value, status: 'idle', target: undefined }
  }

  /** Pausing keeps what is shown; what comes meanwhile is kept as well, and shown afterwards. */
  pause(paused: boolean): void {
    this.paused.value = paused
    this.#heldFrom = this.view.value.received
    this.#flush()
  }

  clear(): void {
    this.#messages = []
    this.#received = 0
    this.#heldFrom = 0
    this.view.value = { ...this.view.value, messages: [], received: 0, held: 0 }
  }

  #measureRate(): void {
    let fromMs = performance.now()
    this.#sinceRate = 0
    this.#rateTimer = setInterval(() => {
      const nowMs = performance.now()
      this.view.value = {
        ...this.view.value,
        perSecond: Math.round((this.#sinceRate * 1000) / (nowMs - fromMs)),
      }
      this.#sinceRate = 0
      fromMs = nowMs
    }, RATE_MS)
  }

  #subscribe(kind: SubscriptionKind, name: Uint8Array): Subscription {
    const handler = (message: Message): void =>
      this.#take(message, kind === 'shard' ? kind : 'channel')
    if (kind === 'pattern') return this.#client.psubscribe(name, handler)
    if (kind === 'shard') return this.#client.ssubscribe(name, handler)
    return this.#client.subscribe(name, handler)
  }

  #take(message: Message, kind: TailMessage['kind']): void {
    this.#sinceRate++
    this.#received++
    this.#messages.push({
      id: this.#received,
      atMs: Date.now(),
      channel: message.channelBytes.slice(),
      kind,
      // A copy: the rest of a long payload need not be kept.
      payload: wholeCharacters(message.payload.slice(0, MAX_KEPT_BYTES), message.payload.length),
      bytes: message.payload.length,
    })
    if (this.#messages.length > MAX_MESSAGES) this.#messages.shift()
    this.#timer ??= setTimeout(() => this.#flush(), FLUSH_MS)
  }

  #flush(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    const received = this.#received
    if (this.paused.value) {
      this.view.value = { ...this.view.value, received, held: received - this.#heldFrom }
    } else {
      this.view.value = { ...this.view.value, messages: [...this.#messages], received, held: 0 }
    }
  }
}

function unsubscribeCommand(kind: SubscriptionKind): string {
  return SUBSCRIBE_COMMANDS[kind].replace('SUBSCRIBE', 'UNSUBSCRIBE')
}

/** A message as a line of JSON. Bytes that are not UTF-8 stand in `channelHex` or `payloadHex`. */
export function exportedLine({ atMs, channel, payload, bytes }: TailMessage): string {
  const field = (name: string, value: Uint8Array): Record<string, string> => {
    const text = strictText(value)
    return text === undefined ? { [`${name}Hex`]: hexText(value) } : { [name]: text }
  }
  const line = {
    at: new Date(atMs).toISOString(),
    ...field('channel', channel),
    ...field('payload', payload),
    bytes,
    truncated: bytes > payload.length,
  }
  return `${JSON.stringify(line)}\n`
}

/** The tail of a session, which keeps running in other views. */
export function tailOf(session: {
  readonly tail: Signal<Tail | undefined>
  readonly client: PasswordClient
  readonly log: CommandLog
}): Tail {
  return (session.tail.value = session.tail.peek() ?? new Tail(session.client, session.log))
}
