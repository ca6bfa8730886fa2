import { isError, type RespPush, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Argument } from './command-buffer.ts'
import { Connection, type ConnectionUser, type LinkHost, type LinkState } from './connection.ts'
import { isSameNode, nodeText, type Node } from './node.ts'
import { isMissingScript, isMoved, textOf } from './replies.ts'
import type { Reply } from './reply-queue.ts'
import { Resender, type Call } from './resender.ts'
import type { Script } from './script.ts'

export interface KeyedHost {
  readonly links: LinkHost
  /** A node says that a slot belongs elsewhere, or that the cluster is down. Undefined without a cluster. */
  readonly misplaced: ((line: string, from: Node) => void) | undefined
}

export interface KeyedUser extends Pick<ConnectionUser, 'message' | 'deadlineSeconds'> {
  readonly role: 'control' | 'data'
  /**
   * Whether a call that the node did not run is sent again: after NOSCRIPT, and for five seconds after a cluster's MOVED, ASK, TRYAGAIN or
   * CLUSTERDOWN. It may then run after later calls.
   */
  readonly resend: boolean
  /** @param isOther It was up before, at another node. */
  up(isOther: boolean): void
  down(): void
}

/**
 * One connection that follows the owner of a key, for commands, scripts and subscriptions. Replies and messages arrive in the order in which
 * the node produced them. Names and arguments are byte strings.
 */
export class KeyedConnection {
  readonly connection: Connection
  readonly #host: KeyedHost
  readonly #user: KeyedUser
  readonly #resender: Resender | undefined
  /** Shard channels whose SUNSUBSCRIBE is not confirmed yet, oldest first. */
  #leaving: string[] = []
  /** Patterns that the node has confirmed on this connection. */
  readonly #patterns = new Set<string>()
  #lastNode: Node | undefined

  constructor(host: KeyedHost, user: KeyedUser) {
    this.#host = host
    this.#user = user
    this.connection = new Connection(user.role, host.links, {
      ...user,
      up: ({ node }) => {
        const isOther = this.#lastNode !== undefined && !isSameNode(node, this.#lastNode)
        this.#lastNode = node
        user.up(isOther)
        this.#resender?.flush()
      },
      down: () => {
        this.#leaving = []
        this.#patterns.clear()
        user.down()
      },
      isReply: (push) => this.#isConfirmation(push),
    })
    if (user.resend && host.misplaced) {
      this.#resender = new Resender(host.links, this.connection, (call, via) =>
        this.#send(call, via),
      )
    }
  }

  get problem(): string | undefined {
    return this.connection.problem ?? this.#resender?.problem
  }

  get states(): LinkState[] {
    const { node, state } = this.connection
    return [...(node ? [state] : []), ...(this.#resender?.states ?? [])]
  }

  /** Its confirmed patterns, each after the address of the node. */
  get covers(): string[] {
    const { node } = this.connection
    return node ? [...this.#patterns].map((pattern) => `${nodeText(node)} ${pattern}`) : []
  }

  stop(): void {
    this.#resender?.stop()
    this.connection.stop()
  }

  /** Sends a command, which may also be SSUBSCRIBE, SUNSUBSCRIBE or PSUBSCRIBE with one name. */
  call(reply: Reply, args: readonly Argument[]): void {
    if (args[0] === 'SUNSUBSCRIBE' && this.connection.isUp) this.#leaving.push(textOf(args[1]))
    this.#start(reply, (via, own) => via.ask(own, args))
  }

  script(reply: Reply, script: Script, keys: readonly string[], args: readonly string[]): void {
    this.#start(reply, (via, own) => via.evaluate(own, script, keys, args))
  }

  #start(reply: Reply, write: Call['write']): void {
    const startedMs = this.#host.links.clock.monotonicMs()
    this.#send({ reply, write, startedMs }, this.connection)
  }

  #send(call: Call, via: Connection): void {
    const { node } = via
    call.write(via, {
      answered: (value) => this.#answered(call, value, via, node as Node),
      lost: (wasSent) => call.reply.lost(wasSent),
    })
  }

  #answered(call: Call, value: RespValue, via: Connection, from: Node): void {
    const { links, misplaced } = this.#host
    const line = isError(value) ? value.message : ''
    if (this.#user.resend && isMissingScript(line)) {
      return this.#resender && via !== this.connection
        ? this.#resender.redirect(call, from)
        : this.#send(call, via)
    }
    // Later, because it ends the connection, and with it the replies that have been read already.
    if (misplaced && via === this.connection && isMoved(line) && !line.startsWith('ASK'))
      links.atEndOfTurn(() => misplaced(line, from))
    if (this.#resender) this.#resender.answered(call, value, via, from)
    else call.reply.answered(value)
  }

  #isConfirmation({ items: [kind, name] }: RespPush): boolean {
    const word = textOf(kind)
    if (word === 'psubscribe') this.#patterns.add(textOf(name))
    if (word !== 'sunsubscribe') return word === 'ssubscribe' || word === 'psubscribe'
    if (this.#leaving.shift() === textOf(name)) return true
    // The node ends subscriptions by itself when their slot moves.
    this.connection.disconnect('authority', `upstream: the slot of ${textOf(name)} has moved`)
    return false
  }
}
