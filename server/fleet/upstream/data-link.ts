import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../foundation/base/clock.ts'
import { shown } from '../../foundation/base/log.ts'
import { KeyedConnection, type KeyedHost } from './keyed.ts'
import { isSameNode, nodeText, type Node } from './node.ts'
import type { ReadPayload } from './reader.ts'
import { isTransient, withRemedy, isDenied, isMissingScript } from './replies.ts'
import { onAnswer, type Reply, NO_REPLY } from './reply-queue.ts'
import {
  CHECK_REQUIREMENTS,
  probeChannel,
  requirementArguments,
  type Requirement,
} from './requirements.ts'
import type { Script } from './script.ts'
import type { Connection } from './connection.ts'

export interface DataLinkUser {
  /** What it needs of the upstream beyond the commands of its scripts. */
  readonly requires?: readonly Requirement[]
  /** The link is connected, and the node meets all requirements. */
  up(): void
  /** All subscriptions are gone, and no pending script is answered. */
  down(): void
  /** Messages that were published at another node may be lost. Called only while the link is up. */
  readonly missed?: () => void
  /** @param payload Valid during the call. */
  message(channel: string, payload: ReadPayload): void
}

export interface DataLinkHost extends KeyedHost {
  readonly stopped: (link: DataLink) => void
}

const DEADLINE_SECONDS = 3

/** The wait before reconnecting after a rejected subscription: if the cause is transient, and if an operator has to act. */
const RETRY_MS = 250
const REJECTED_MS = 5_000

/** What a node can reject: a script, a user's subscription, or the trial subscription of the requirements check. */
type Attempt = Script | 'subscribe' | 'probe'

interface Rejection {
  readonly problem: string
  readonly line: string
}

/**
 * The connection of a feature that keeps data in the upstream. It is up only while the node meets the feature's requirements, and it explains
 * rejections. Nothing is sent twice, so a script's reply reflects exactly the messages before it. Names and arguments are byte strings.
 */
export class DataLink {
  readonly key: string
  subscriptionCount = 0
  readonly #host: DataLinkHost
  readonly #user: DataLinkUser
  readonly #keyed: KeyedConnection
  readonly #connection: Connection
  #owner: Node | undefined
  #pause: Timer | undefined
  /** The node of this connection meets the requirements. */
  #isVerified = false
  #hasMissed = false
  #verifyAgain: Timer | undefined
  /** Why a script or a subscription was last rejected, until it succeeds. */
  readonly #rejections = new Map<Attempt, Rejection>()

  constructor(host: DataLinkHost, key: string, user: DataLinkUser) {
    this.key = key
    this.#host = host
    this.#user = user
    this.#keyed = new KeyedConnection(host, {
      role: 'data',
      resend: false,
      deadlineSeconds: DEADLINE_SECONDS,
      up: () => this.#verify(),
      down: () => {
        this.#isVerified = false
        this.subscriptionCount = 0
        this.#verifyAgain?.cancel()
        user.down()
      },
      message: (_space, _source, channel, payload) => {
        if (this.#isVerified) user.message(channel, payload)
      },
    })
    this.#connection = this.#keyed.connection
  }

  get isUp(): boolean {
    return this.#isVerified && this.#connection.isUp
  }

  get covers(): string[] {
    return this.#keyed.covers
  }

  /** One sentence if it is down, or if the node rejects something. */
  get problem(): string | undefined {
    const rejections = [...this.#rejections.values()]
    // NOPERM names what is denied, so it comes first: Redis 7.0's error from inside a script does not.
    const rejection = (rejections.find(({ line }) => line.startsWith('NOPERM')) ?? rejections[0])
      ?.problem
    return this.#pause ? rejection : (this.#connection.problem ?? rejection)
  }

  /** The node is reachable, and rejects something until an operator acts. */
  get isRejected(): boolean {
    if (!this.#pause && !this.#connection.isUp) return false
    return [...this.#rejections.values()].some(({ line }) => !isTransient(line))
  }

  /** Moves to the node that owns the key, or to none. */
  follow(owner: Node | undefined): void {
    if (isSameNode(owner, this.#owner)) return
    this.#owner = owner
    this.#resume()
  }

  stop(): void {
    this.#verifyAgain?.cancel()
    this.#pause?.cancel()
    this.#host.stopped(this)
    this.#keyed.stop()
  }

  /** Reads neither messages nor replies until {@link resume}. */
  pause(): void {
    this.#connection.pause()
  }

  resume(): void {
    this.#connection.resume()
  }

  /** Reconnects, so that the node drops the messages that it has queued for this link. */
  dropBacklog(): void {
    this.#connection.disconnect(
      'lag',
      `upstream: messages of ${this.key} exceeded upstream-max-lag`,
    )
  }

  /** Notifies the user of lost messages, at once or when the link is up again. */
  missed(): void {
    this.#hasMissed = !this.isUp
    if (this.isUp) this.#user.missed?.()
  }

  /** Takes effect before any later command. If the node rejects it, the link goes down. */
  subscribe(space: 'shard' | 'pattern', name: string): void {
    if (this.isUp) this.#change(space === 'shard' ? 'SSUBSCRIBE' : 'PSUBSCRIBE', name)
  }

  /** Leaves a shard channel. */
  unsubscribe(name: string): void {
    if (this.isUp) this.#change('SUNSUBSCRIBE', name)
  }

  /** Publishes to a shard channel, at most once. */
  publish(name: string, payload: string): void {
    if (this.isUp) this.#keyed.call(NO_REPLY, ['SPUBLISH', name, payload])
  }

  /**
   * Runs a script with {@link key} as its only declared key. Calls run in order, each at most once.
   *
   * @param done Gets undefined if the script failed or the link went down.
   */
  run(script: Script, args: readonly string[], done: (reply: RespValue | undefined) => void): void {
    if (this.isUp) this.#run(script, args, done)
    else done(undefined)
  }

  /**
   * Checks the requirements before the link counts as up. Otherwise a missing command would show only when a client first needs it, on a
   * gateway that has reported itself ready.
   */
  #verify(): void {
    const args = requirementArguments(this.key, this.#user.requires ?? [])
    this.#run(CHECK_REQUIREMENTS, args, (reply) => {
      if (reply !== undefined) return this.#probe()
      if (!this.#connection.isUp) return
      this.#verifyAgain = this.#host.links.clock.after(RETRY_MS, () => this.#verify())
    })
  }

  /** Subscribes for real, because a proxy in front of the node may reject what the node itself allows. */
  #probe(): void {
    const name = probeChannel(this.key)
    this.#change('SSUBSCRIBE', name, 'probe', () => {})
    this.#change('SUNSUBSCRIBE', name, 'probe', () => {
      this.#rejections.delete('probe')
      this.#isVerified = true
      this.#user.up()
      if (this.#hasMissed) this.missed()
    })
  }

  #run(
    script: Script,
    args: readonly string[],
    done: (reply: RespValue | undefined) => void,
  ): void {
    const reply: Reply = {
      answered: (value) => {
        if (!isError(value)) this.#rejections.delete(script)
        else if (!isMissingScript(value.message)) this.#rejected(script, value.message)
        done(isError(value) ? undefined : value)
      },
      lost: () => done(undefined),
    }
    this.#keyed.script(reply, script, [this.key], args)
  }

  #change(
    command: string,
    name: string,
    what: 'subscribe' | 'probe' = 'subscribe',
    confirmed = (): void => void this.#rejections.delete(what),
  ): void {
    this.subscriptionCount += command === 'SUNSUBSCRIBE' ? -1 : 1
    const answered = (value: RespValue): void => {
      if (!isError(value)) return confirmed()
      this.#pause?.cancel()
      const waitMs = isTransient(value.message) ? RETRY_MS : REJECTED_MS
      this.#pause = this.#host.links.clock.after(waitMs, () => this.#resume())
      this.#rejected(what, value.message)
      this.#connection.connectTo(undefined)
    }
    this.#keyed.call(onAnswer(answered), [command, name])
  }

  #resume(): void {
    this.#pause?.cancel()
    this.#pause = undefined
    this.#connection.connectTo(this.#owner)
  }

  #rejected(what: Attempt, line: string): void {
    const { node } = this.#connection
    if (node === undefined) return
    const { links } = this.#host
    const problem = isDenied(line)
      ? `upstream-user: ${nodeText(node)} denied access (${shown(line)}): grant this user the commands, keys and channels listed in docs/operate/scaling.md`
      : withRemedy(
          `upstream: ${nodeText(node)} rejected a command for ${this.key} (${shown(line)})`,
          line,
        )
    if (this.#rejections.get(what)?.problem !== problem) links.log.warn({ role: 'data' }, problem)
    this.#rejections.set(what, { problem, line })
    // A demoted master can resynchronize, and miss messages, without closing its connections.
    if (line.includes('READONLY')) this.#connection.disconnect('authority', problem)
  }
}

/**
 * Runs a script as `DataLink.run` does, but calls `done` even if building or sending the call throws. A job that waits for its last call
 * before it sends the next would otherwise stop for good. The exception is passed on.
 */
export function runScript(
  link: Pick<DataLink, 'run'>,
  script: Script,
  args: () => readonly string[],
  done: (reply: RespValue | undefined) => void,
): void {
  let isAnswered = false
  try {
    link.run(script, args(), (reply) => {
      isAnswered = true
      done(reply)
    })
  } catch (error) {
    if (!isAnswered) done(undefined)
    throw error
  }
}
