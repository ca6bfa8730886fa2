import { randomBytes } from 'node:crypto'
import { parsePosition, formatPosition, type Position } from '../../../shared/protocol/position.ts'
import type { Clock, Timer } from '../../foundation/base/clock.ts'
import type { Logger, PeerLog } from '../../foundation/base/log.ts'
import type { DataLine } from '../../fleet/upstream/data-line.ts'
import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import { byteStringOf, type Payload } from '../../core/delivery/segment.ts'
import { RESERVED_PREFIX } from '../../fleet/upstream/names.ts'
import { numbersOf } from '../../fleet/upstream/replies.ts'
import { logEvicted, logTooLarge } from '../rules.ts'
import { entryBody } from './codec.ts'
import { SenderNotes } from './sender-notes.ts'
import type { RecorderState } from './members.ts'
import type { HistoryNames } from './names.ts'
import type { Policy } from './policy.ts'
import { ReadPacer } from './read-pacer.ts'
import { Reindexer } from './reindex.ts'
import { BARRIER, BEGIN, JOIN } from './scripts.ts'
import { bytesOf, type Heard } from './append-queue.ts'
import { Writer } from './writer.ts'

/** The longest wait for a working recorder to answer a mark. */
const ANSWER_MS = 3_000
/** The wait before the next mark after a failed attempt. */
const RETRY_MS = 100
/** The longest pause between reads. Followers wait for a writer's, while a standby's only delays a takeover. */
const WRITER_PAUSE_MS = 1
const STANDBY_PAUSE_MS = 20
/** A recorder that holds this much unwritten drops it and joins again. */
const MAX_UNWRITTEN_BYTES = 64 * 1_048_576

export interface RecorderParts {
  readonly clock: Clock
  readonly log: Logger
  readonly peerLog: PeerLog
  readonly line: Pick<DataLine, 'connect'>
  readonly names: HistoryNames
  readonly atEndOfTurn: (callback: () => void) => void
  /** The policy in effect. Its globs do not change during a recorder's life. */
  readonly policy: () => Policy
  /** Its limits as script arguments, within the upstream's memory. */
  readonly limits: () => readonly string[]
  readonly written: (count: number) => void
  /** It has a numbering. */
  readonly joined: () => void
}

/** An attempt to learn the number of a point in the stream. */
interface Attempt {
  readonly mark: string
  /** The messages after the mark; undefined until it has come back. */
  heard: Heard[] | undefined
  bytes: number
  /** The state when the mark was published. */
  seen: { readonly epoch: number; readonly stored: Position; readonly others: number } | undefined
  /** Recorders that heard the mark and have no numbering either. */
  declined: number
  isBeginning: boolean
  timer: Timer | undefined
}

/**
 * Hears the channels of the rules and records them. The upstream gives all its subscribers one order, so a recorder needs only the number of
 * one point in that order. It publishes a mark, and a working recorder answers with the mark's number. If none does, messages may have been
 * lost, and it begins a new epoch. One connection hears and writes, so a reconnect or a failover always ends the numbering.
 *
 * Messages on the marks channel: `mark <id> <globs>`, `answer <id> <position or ->`, `epoch <id>`, `sender <digest> <user>`.
 */
export class Recorder {
  readonly #parts: RecorderParts
  readonly #link: DataLink
  readonly #reindexer: Reindexer
  #attempt: Attempt | undefined
  #writer: Writer | undefined
  #retry: Timer | undefined
  /** The id under which it began its last epoch. */
  #ownMark = ''
  #notes = new SenderNotes()

  constructor(parts: RecorderParts) {
    const { line, names, policy } = parts
    this.#parts = parts
    this.#link = line.connect(names.state, {
      up: () => {
        for (const pattern of policy().patterns) this.#link.subscribe('pattern', pattern)
        this.#link.subscribe('shard', names.marks)
        this.#join()
      },
      down: () => this.#forget(),
      message: (channel, payload) => {
        if (channel === names.marks) return this.#signal(byteStringOf(payload))
        this.#hear(channel, payload)
        pacer.noteMessage(channel.length + payload.length)
      },
    })
    const maxPauseMs = (): number => (this.state === 'standby' ? STANDBY_PAUSE_MS : WRITER_PAUSE_MS)
    const pacer = new ReadPacer({ ...parts, link: this.#link, maxPauseMs })
    this.#reindexer = new Reindexer(this.#link)
  }

  get state(): RecorderState {
    if (this.#writer === undefined) return 'joining'
    return this.#writer.isWriting ? 'writing' : 'standby'
  }

  /** The position of the last message that it has heard; undefined without a numbering. */
  get position(): Position | undefined {
    return this.#link.isUp ? this.#writer?.position : undefined
  }

  get lagMs(): number {
    return this.#writer?.lagMs ?? 0
  }

  get rejectedMs(): number | undefined {
    return this.#writer?.rejectedMs
  }

  /** Why it cannot join or write. */
  get problem(): string | undefined {
    return this.#writer && this.rejectedMs === undefined ? undefined : this.#link.problem
  }

  get isRejected(): boolean {
    return this.#link.isRejected
  }

  /** Calls back when it has heard everything that was published before the call, or has lost its connection. */
  barrier(done: () => void): void {
    this.#link.run(BARRIER, [], done)
  }

  stop(): void {
    this.#forget()
    this.#link.stop()
  }

  #forget(): void {
    this.#retry?.cancel()
    this.#attempt?.timer?.cancel()
    this.#writer?.stop()
    this.#attempt = this.#writer = undefined
    this.#notes = new SenderNotes()
  }

  #newAttempt(): Attempt {
    this.#forget()
    const mark = randomBytes(12).toString('hex')
    return (this.#attempt = {
      mark,
      heard: undefined,
      bytes: 0,
      seen: undefined,
      declined: 0,
      isBeginning: false,
      timer: undefined,
    })
  }

  #join(): void {
    const { clock, policy } = this.#parts
    const attempt = this.#newAttempt()
    const args = (): string[] => [`mark ${attempt.mark} ${policy().globs}`]
    runScript(this.#link, JOIN, args, (reply) => {
      if (attempt !== this.#attempt) return
      if (reply === undefined) return this.#joinLater()
      const [epoch = 0, number = 0, storedEpoch = 0, receivers = 0] = numbersOf(reply)
      attempt.seen = { epoch, stored: { epoch: storedEpoch, number }, others: receivers - 1 }
      attempt.timer = clock.after(ANSWER_MS, () => {
        attempt.declined = Infinity
        this.#beginIfAlone(attempt)
      })
      this.#beginIfAlone(attempt)
    })
  }

  #joinLater(): void {
    this.#forget()
    if (this.#link.isUp) this.#retry = this.#parts.clock.after(RETRY_MS, () => this.#join())
  }

  #beginIfAlone(attempt: Attempt): void {
    const { seen, heard, declined } = attempt
    if (seen === undefined || heard === undefined) return
    if (seen.epoch === 0 || declined >= seen.others) this.#begin(attempt, seen.stored)
  }

  /** @param expected If the head has moved since, another recorder is still writing. */
  #begin(attempt: Attempt, expected: Position): void {
    if (attempt.isBeginning) return
    attempt.isBeginning = true
    this.#ownMark = attempt.mark
    const { log, policy } = this.#parts
    const args = (): string[] => [
      `${expected.epoch}`,
      `${expected.number}`,
      policy().globs,
      `epoch ${attempt.mark}`,
    ]
    runScript(this.#link, BEGIN, args, (reply) => {
      if (attempt !== this.#attempt) return
      const [epoch = 0, number = 0] = numbersOf(reply)
      if (epoch === 0) return this.#joinLater()
      log.info({ epoch }, 'history: began a new epoch; followers of an earlier one get a gap')
      this.#work(attempt, { epoch, number }, true)
    })
  }

  #work({ heard = [] }: Attempt, after: Position, isWriting: boolean): void {
    this.#attempt?.timer?.cancel()
    this.#attempt = undefined
    const { clock, atEndOfTurn, limits, policy, written, joined } = this.#parts
    const parts = {
      clock,
      atEndOfTurn,
      written,
      link: this.#link,
      limits,
      evicted: (ruleIndex: number, idleMs: number) => {
        const rule = policy().rules.all[ruleIndex]
        if (rule) logEvicted(this.#parts.peerLog, rule, idleMs)
      },
      outdated: () => this.#reindexer.start(policy()),
      ended: () => this.#join(),
      hole: (head: Position) => this.#bridge(head),
    }
    const writer = new Writer(parts, after, isWriting)
    this.#writer = writer
    for (const message of heard) writer.add(message)
    joined()
  }

  /** Continues after lost messages: what is held here goes into a new epoch. */
  #bridge(head: Position): void {
    const heard = [...(this.#writer?.stop() ?? [])]
    const notes = this.#notes
    const attempt = this.#newAttempt()
    attempt.heard = heard
    this.#notes = notes
    this.#begin(attempt, head)
  }

  #signal(text: string): void {
    const [kind, id = '', rest = ''] = /^(\w+) (\S+) ?(.*)$/s.exec(text)?.slice(1) ?? []
    if (kind === 'sender') return this.#notes.add(id, rest, this.#parts.clock.monotonicMs())
    const attempt = this.#attempt
    if (kind === 'epoch' && id !== this.#ownMark) this.#join()
    else if (kind === 'mark' && id !== attempt?.mark) this.#answer(id, rest)
    else if (attempt?.mark !== id) return
    else if (kind === 'mark') {
      attempt.heard = []
      this.#beginIfAlone(attempt)
    } else if (kind === 'answer') this.#answered(attempt, parsePosition(rest))
  }

  #answer(mark: string, globs: string): void {
    const { names, policy } = this.#parts
    const position = globs === policy().globs ? this.#writer?.position : undefined
    this.#link.publish(names.marks, `answer ${mark} ${position ? formatPosition(position) : '-'}`)
  }

  #answered(attempt: Attempt, position: Position | undefined): void {
    if (attempt.isBeginning) return
    if (position && position.epoch === attempt.seen?.epoch)
      return this.#work(attempt, position, false)
    attempt.declined++
    this.#beginIfAlone(attempt)
  }

  #hear(channel: string, payload: Payload): void {
    const { rules } = this.#parts.policy()
    const rule = channel.startsWith(RESERVED_PREFIX) ? undefined : rules.match(channel)
    if (rule === undefined) return
    if (isOwnNotification(channel, payload)) return
    const atMs = this.#parts.clock.monotonicMs()
    let body = ''
    if (payload.length <= rule.bytes) {
      const text = byteStringOf(payload)
      const sender = this.#notes.take(channel, text, atMs)
      body = entryBody(text, rule.hasSender ? sender : undefined)
    } else logTooLarge(this.#parts.peerLog, rule, payload.length)
    this.#keep({ channel, rule: rules.indexOf(rule), body, atMs })
  }

  #keep(message: Heard): void {
    const attempt = this.#attempt
    this.#writer?.add(message)
    if (attempt?.heard) {
      attempt.heard.push(message)
      attempt.bytes += bytesOf(message)
    }
    if ((this.#writer?.queuedBytes ?? attempt?.bytes ?? 0) <= MAX_UNWRITTEN_BYTES) return
    this.#parts.log.warn('history: messages arrive faster than the upstream records them')
    this.#join()
  }
}

/** Reports whether a message is a keyspace notification about a key of the gateways. Recording it would cause the next one. */
function isOwnNotification(channel: string, payload: Payload): boolean {
  if (!channel.startsWith('__') || !/^__(sub)?key\w+@\d+__:/.test(channel)) return false
  return channel.includes(RESERVED_PREFIX) || byteStringOf(payload).includes(RESERVED_PREFIX)
}
