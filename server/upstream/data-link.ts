import { isError, type RespPush, type RespValue } from '../../shared/resp/types.ts'
import type { Timer } from '../base/clock.ts'
import { shown } from '../base/log.ts'
import type { Payload } from '../delivery/segment.ts'
import { isSameNode, nodeText, type Node } from './node.ts'
import { textOf, isTransient, withRemedy } from './replies.ts'
import {
  CHECK_REQUIREMENTS,
  probeChannel,
  requirementArguments,
  type Requirement,
} from './requirements.ts'
import type { Script } from './script.ts'
import { CommandLink, onAnswer, type Reply } from './command-link.ts'
import type { LinkHost } from './connection.ts'

export interface DataLinkUser {
  /** What it needs of the upstream beyond the commands of its scripts. */
  readonly requires?: readonly Requirement[]
  /** The link is connected, and the node meets all requirements. */
  up(): void
  /** All subscriptions are gone, and no pending script is answered. */
  down(): void
  /** @param payload Valid during the call. */
  message(channel: string, payload: Payload): void
}

export interface DataLinkHost {
  readonly links: LinkHost
  /** A node of a cluster has redirected a command. */
  readonly misplaced: (line: string, from: Node) => void
  readonly stopped: (link: DataLink) => void
}

/** A link that owes a reply is cut after so many checks without input. Counting checks tolerates a stall of this process. */
const CHECK_MS = 1_000
const SILENT_CHECKS = 3

/** The wait before reconnecting after a rejected subscription: if the cause is transient, and if an operator has to act. */
const RETRY_MS = 250
const REJECTED_MS = 5_000

/** What a node can reject: a script, a user's subscription, or the trial subscription of the requirements check. */
type Attempt = Script | 'subscribe' | 'probe'

interface Rejection {
  readonly problem: string
  /** NOPERM names what is denied, so it is reported first: Redis 7.0's error from inside a script does not. */
  readonly isNoperm: boolean
}

/**
 * One connection to the node that owns a key, for both scripts and subscriptions. Replies and messages therefore arrive in the order in which
 * the node produced them: a script's reply reflects exactly the messages before it. Names and arguments are byte strings.
 */
export class DataLink {
  readonly key: string
  readonly #host: DataLinkHost
  readonly #user: DataLinkUser
  readonly #link: CommandLink
  readonly #timer: Timer
  /** Shard channels whose SUNSUBSCRIBE is not confirmed yet, oldest first. */
  #leaving: string[] = []
  /** Patterns that the node has confirmed on this connection. */
  readonly #patterns = new Set<string>()
  /** Scripts whose text was sent on this connection. */
  readonly #loaded = new Set<Script>()
  #owner: Node | undefined
  #pause: Timer | undefined
  /** The node of this connection meets the requirements. */
  #isVerified = false
  #verifyAgain: Timer | undefined
  #silentChecks = 0
  /** Why a script or a subscription was last rejected, until it succeeds. */
  readonly #rejections = new Map<Attempt, Rejection>()

  constructor(host: DataLinkHost, key: string, user: DataLinkUser) {
    this.key = key
    this.#host = host
    this.#user = user
    this.#link = new CommandLink(
      host.links,
      {
        up: () => this.#verify(),
        down: () => {
          this.#isVerified = false
          this.#verifyAgain?.cancel()
          this.#leaving = []
          this.#loaded.clear()
          this.#patterns.clear()
          user.down()
        },
        beforeRead: () => (this.#silentChecks = 0),
        message: (_space, _source, channel, payload) => {
          if (this.#isVerified) user.message(channel, payload)
        },
        isReply: (push) => this.#isConfirmation(push),
      },
      'data',
    )
    this.#timer = host.links.clock.every(CHECK_MS, () => this.#checkSilence())
  }

  get isUp(): boolean {
    return this.#isVerified && this.#link.link.isUp
  }

  /** Its confirmed patterns, each after the address of the node. */
  get covers(): string[] {
    const { node } = this.#link.link
    return node ? [...this.#patterns].map((pattern) => `${nodeText(node)} ${pattern}`) : []
  }

  /** One sentence if it is down, or if the node rejects something. */
  get problem(): string | undefined {
    const rejections = [...this.#rejections.values()]
    const rejection = (rejections.find(({ isNoperm }) => isNoperm) ?? rejections[0])?.problem
    return this.#pause ? rejection : (this.#link.link.problem ?? rejection)
  }

  /** Moves to the node that owns the key, or to none. */
  follow(owner: Node | undefined): void {
    if (isSameNode(owner, this.#owner)) return
    this.#owner = owner
    this.#resume()
  }

  stop(): void {
    this.#timer.cancel()
    this.#verifyAgain?.cancel()
    this.#pause?.cancel()
    this.#host.stopped(this)
    this.#link.link.stop()
  }

  /** Takes effect before any later command. If the node rejects it, the link goes down. */
  subscribe(space: 'shard' | 'pattern', name: string): void {
    if (this.isUp) this.#change(space === 'shard' ? 'SSUBSCRIBE' : 'PSUBSCRIBE', name)
  }

  /** Leaves a shard channel. */
  unsubscribe(name: string): void {
    if (!this.isUp) return
    this.#leaving.push(name)
    this.#change('SUNSUBSCRIBE', name)
  }

  /** Publishes to a shard channel, at most once. */
  publish(name: string, payload: string): void {
    if (!this.isUp) return
    this.#send(
      onAnswer(() => {}),
      ['SPUBLISH', name, payload],
    )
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
      if (!this.#link.link.isUp) return
      this.#verifyAgain = this.#host.links.clock.after(RETRY_MS, () => this.#verify())
    })
  }

  /** Subscribes for real, because a proxy in front of the node may reject what the node itself allows. */
  #probe(): void {
    const name = probeChannel(this.key)
    this.#leaving.push(name)
    this.#change('SSUBSCRIBE', name, 'probe', () => {})
    this.#change('SUNSUBSCRIBE', name, 'probe', () => {
      this.#rejections.delete('probe')
      this.#isVerified = true
      this.#user.up()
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
        // Sending it again from here would put it behind later calls.
        else if (value.message.startsWith('NOSCRIPT')) this.#loaded.clear()
        else this.#rejected(script, value.message)
        done(isError(value) ? undefined : value)
      },
      lost: () => done(undefined),
    }
    const call = this.#loaded.has(script) ? ['EVALSHA', script.sha] : ['EVAL', script.text]
    if (this.#link.link.isUp) this.#loaded.add(script)
    this.#send(reply, [...call, '1', this.key, ...args])
  }

  #send(reply: Reply, args: readonly string[]): void {
    if (!this.#link.link.isUp) return reply.lost(false)
    let text = `*${args.length}\r\n`
    for (const arg of args) text += `$${arg.length}\r\n${arg}\r\n`
    this.#link.link.write(Buffer.from(text, 'latin1'))
    this.#link.expect(reply)
  }

  #change(
    command: string,
    name: string,
    what: 'subscribe' | 'probe' = 'subscribe',
    confirmed = (): void => void this.#rejections.delete(what),
  ): void {
    const answered = (value: RespValue): void => {
      if (!isError(value)) return confirmed()
      this.#pause?.cancel()
      const waitMs = isTransient(value.message) ? RETRY_MS : REJECTED_MS
      this.#pause = this.#host.links.clock.after(waitMs, () => this.#resume())
      this.#rejected(what, value.message)
      this.#link.link.connectTo(undefined)
    }
    this.#send(onAnswer(answered), [command, name])
  }

  #resume(): void {
    this.#pause?.cancel()
    this.#pause = undefined
    this.#link.link.connectTo(this.#owner)
  }

  #isConfirmation({ items: [kind, name] }: RespPush): boolean {
    const word = textOf(kind)
    if (word === 'psubscribe') this.#patterns.add(textOf(name))
    if (word !== 'sunsubscribe') return word === 'ssubscribe' || word === 'psubscribe'
    if (this.#leaving.shift() === textOf(name)) return true
    // The node ends subscriptions by itself when their slot moves.
    this.#link.link.cut('authority', `upstream: the slot of ${this.key} has moved`)
    return false
  }

  #rejected(what: Attempt, line: string): void {
    const { node } = this.#link.link
    if (node === undefined) return
    const { links, misplaced } = this.#host
    const isDenial = /^NOPERM|ACL failure|can't (run|access|publish)/.test(line)
    const problem = isDenial
      ? `upstream-user: ${nodeText(node)} denied access (${shown(line)}): grant this user the commands, keys and channels listed in docs/scaling.md`
      : withRemedy(
          `upstream: ${nodeText(node)} rejected a command for ${this.key} (${shown(line)})`,
          line,
        )
    if (this.#rejections.get(what)?.problem !== problem) links.log.warn({ role: 'data' }, problem)
    this.#rejections.set(what, { problem, isNoperm: line.startsWith('NOPERM') })
    // It may have been rejected before the node kept its text.
    if (typeof what !== 'string') this.#loaded.delete(what)
    if (line.startsWith('MOVED')) links.atEndOfTurn(() => misplaced(line, node))
    // A demoted master can resynchronize, and miss messages, without closing its connections.
    if (line.includes('READONLY')) this.#link.link.cut('authority', problem)
  }

  #checkSilence(): void {
    const { link } = this.#link
    const [owed] = this.#link.missing()
    this.#silentChecks = owed === undefined ? 0 : this.#silentChecks + 1
    if (this.#silentChecks <= SILENT_CHECKS || link.node === undefined) return
    link.cut('silent', `upstream: ${nodeText(link.node)} is not responding`)
  }
}
