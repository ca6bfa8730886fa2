import { silentLog } from '../../../foundation/base/log.ts'
import type { Timer } from '../../../foundation/base/clock.ts'
import { Connection, type LinkHost } from '../connection.ts'
import type { NodeFacts } from '../handshake.ts'
import { nodeText, type Node } from '../node.ts'
import { fieldsOf } from '../replies.ts'
import { onAnswer } from '../reply-queue.ts'

const POLL_MS = 250
/** The interval of reports while it stays a master. Sentinels normally demote it sooner. */
const REPORT_MS = 15_000
/** It is forgotten after being unreachable for this long. */
const GIVE_UP_MS = 600_000

interface FormerMasterUser {
  /** Messages published to it since then, in monotonic milliseconds, were acknowledged and lost. */
  readonly lostSince: (fromMs: number) => void
  readonly ended: () => void
}

/**
 * Observes a master that Sentinel has replaced. Until it is demoted, it acknowledges the publishes of clients that are still connected to
 * it, and no gateway receives them.
 */
export class FormerMaster {
  readonly #host: LinkHost
  readonly #user: FormerMasterUser
  readonly #connection: Connection
  readonly #timer: Timer
  /** The start of the period that is not reported yet. */
  #fromMs: number
  #reachedMs: number
  /** It was a master at some time in that period. */
  #wasMaster = false

  /** @param runId Identifies its process, if it is known. A restarted server has lost its clients. */
  constructor(host: LinkHost, node: Node, runId: string | undefined, user: FormerMasterUser) {
    this.#host = host
    this.#user = user
    this.#fromMs = this.#reachedMs = host.clock.monotonicMs()
    const up = ({ info, role }: NodeFacts): void => {
      if (runId !== undefined && info.get('run_id') !== runId) this.end()
      else this.#answered(role)
    }
    // It is expected to fail, so its connection is neither logged nor counted.
    const quiet = { log: silentLog(), problemOf: () => undefined, ended: () => {} }
    const links = { ...host, ...quiet, clientName: 'respcast-observer' }
    this.#connection = new Connection('command', links, { up, down: () => {} })
    this.#connection.connectTo(node)
    this.#timer = host.clock.every(POLL_MS, () => this.#poll(node))
  }

  /** The start of a loss that is yet to be reported; `Infinity` without one. */
  get certainMs(): number {
    return this.#wasMaster ? this.#fromMs : Infinity
  }

  /** Reports what is left, and stops. */
  end(): void {
    this.stop()
    this.#report()
    this.#user.ended()
  }

  stop(): void {
    this.#timer.cancel()
    this.#connection.stop()
  }

  #poll(node: Node): void {
    const nowMs = this.#host.clock.monotonicMs()
    if (nowMs - this.#reachedMs > GIVE_UP_MS) return this.end()
    if (this.#wasMaster && nowMs - this.#fromMs > REPORT_MS) {
      this.#host.log.warn(
        `upstream: ${nodeText(node)} was replaced and is not a replica yet, so messages published to it are lost: check that the sentinels reach it`,
      )
      this.#report()
    }
    const [pending] = this.#connection.pending
    if (pending) return
    this.#connection.ask(
      onAnswer((reply) => this.#answered(fieldsOf(reply).get('role'))),
      ['HELLO', '3'],
    )
  }

  #answered(role: string | undefined): void {
    this.#reachedMs = this.#host.clock.monotonicMs()
    // A replica, too, was a master until some moment since the last answer.
    this.#wasMaster = true
    if (role !== undefined && role !== 'master') this.end()
  }

  #report(): void {
    if (!this.#wasMaster) return
    const fromMs = this.#fromMs
    this.#wasMaster = false
    this.#fromMs = this.#host.clock.monotonicMs()
    this.#user.lostSince(fromMs)
  }
}
