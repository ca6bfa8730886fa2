import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { payloadOf, type Payload } from '../../../core/delivery/segment.ts'
import type { PublishSpace, Message } from '../../../core/pubsub/registry.ts'
import { causeOf, isMissingScript, isMoved, isTransient } from '../../upstream/replies.ts'
import { onAnswer, type Reply } from '../../upstream/reply-queue.ts'
import { NOT_PUBLISHED, UNKNOWN, type PublishAnswer } from '../answer.ts'
import { adviceOnOutputLimit } from './advice.ts'
import { Flight, type FlightOwner } from './flight.ts'
import { Flights } from './flights.ts'
import type { Liveness } from './liveness.ts'
import type { NodeConnections, NodeHost } from './node-host.ts'
import { OnceBatch, type OnceMessage } from './once-batch.ts'
import { OncePace } from './once-pace.ts'
import { PUBLISH_ONCE } from './once-script.ts'
import { ABORTED, answerToRejection } from './rejections.ts'
import { LOWEST_SIZE_LIMIT, readSizeLimit, SIZE_SETTINGS, type SizeLimit } from './size-limit.ts'
import { Cover, type Source } from './source.ts'

const NOWHERE = { expected: 0, isUncertain: false }

/** A publish with an id, on its way to the node that has the ids. */
interface OnceCall extends OnceMessage {
  /** The key of the ids. */
  readonly key: string
  /** The limit in effect, which the upstream's memory may lower. */
  readonly maxIds: number
  /** See `MemoryBudget.keptIds`. */
  readonly keptIds: number
  /** Of this gateway. */
  readonly subscribers: number
  /** The key belongs to another node. */
  readonly moved: (line: string) => void
}

/** Publishes to one node, and answers each publish once its receivers are counted. */
export class Publishing {
  readonly #host: NodeHost
  readonly #node: NodeConnections
  readonly #liveness: Liveness
  readonly flights = new Flights()
  /** See {@link #turnMs}; undefined before its first use in a turn. */
  #nowMs: number | undefined
  /** The publishes with ids that no other command has followed yet. */
  #batch: OnceBatch | undefined
  #pace = new OncePace()
  /** The advice that the log has. */
  #advice: string | undefined
  /** Undefined unless the node allows CONFIG GET. */
  #sizeLimit: SizeLimit | undefined
  /** Spaces whose publishes are told apart when they come back, so that PUBLISH counts exactly. */
  readonly #tracked: readonly PublishSpace[]
  /** Takes the replies to publishes outside of transactions. */
  readonly #single: FlightOwner = {
    answered: (flight, value) => this.#count(flight, value),
    lost: (flight, wasSent) => flight.fail(this.#lost(flight.bytes, wasSent)),
    ended: (flight, answer) => this.#ended(flight, answer),
  }

  constructor(
    host: NodeHost,
    node: NodeConnections,
    liveness: Liveness,
    tracked: readonly PublishSpace[],
  ) {
    this.#host = host
    this.#node = node
    this.#liveness = liveness
    this.#tracked = tracked
  }

  /** See `Broker.publish`. */
  publish(
    space: PublishSpace,
    key: string,
    payload: Payload,
    done: (answer: PublishAnswer) => void,
  ): PublishAnswer | undefined {
    if (!this.#node.command.isUp) return NOT_PUBLISHED
    const tooLarge = this.#tooLarge(payload)
    if (tooLarge !== undefined) return tooLarge
    this.#send(space, key, payload, this.#single, done)
    return undefined
  }

  /**
   * See `Broker.publishOnce`. A repeat must get the first answer, so the script stores it: this gateway's subscribers are counted beforehand,
   * in place of its sources.
   */
  publishOnce(call: OnceCall, done: (answer: PublishAnswer) => void): PublishAnswer | undefined {
    const { message, once } = call
    const { command } = this.#node
    const { traffic } = this.#host
    if (!command.isUp) return NOT_PUBLISHED
    const tooLarge = this.#tooLarge(message.payload)
    if (tooLarge !== undefined) return tooLarge
    const isTracked = this.#tracked.includes('channel')
    const { expected } = isTracked ? this.#sourcesOf('channel', message.key) : NOWHERE
    const adjustment = expected && call.subscribers - expected
    const bytes = OnceBatch.bytesOf(call)
    const sentMs = this.#turnMs()
    const batch = this.#batch?.accepts(once, bytes) ? this.#batch : this.#openBatch(call)
    traffic.inFlightBytes += bytes
    batch.add(call, adjustment, (answer) => {
      this.#landed({ bytes, sentMs }, answer)
      done(answer)
    })
    return undefined
  }

  #openBatch({ once, key, maxIds, keptIds, moved }: OnceCall): OnceBatch {
    const { command } = this.#node
    const { clock } = this.#host
    const batch = new OnceBatch(once, maxIds, keptIds)
    const answerTo = (line: string): PublishAnswer => {
      if (isMoved(line)) moved(line)
      return isMissingScript(line) ? NOT_PUBLISHED : this.#refusalOf(line)
    }
    const pace = this.#pace
    command.defer(() => {
      this.#batch = undefined
      const sentMs = clock.monotonicMs()
      const reply: Reply = {
        answered: (value) => {
          pace.answered(sentMs, clock.monotonicMs())
          command.release()
          batch.settle(value, answerTo)
        },
        lost: (wasSent) => batch.fail(this.#lost(batch.bytes, wasSent)),
      }
      pace.sent()
      // After NOSCRIPT, the rest of the request could overtake it.
      if (batch.hasMore) command.reload(PUBLISH_ONCE)
      command.evaluate(reply, PUBLISH_ONCE, [key], batch.args)
    })
    if (!pace.shouldWait) command.release()
    return (this.#batch = batch)
  }

  /** See `Broker.publishAll`: MULTI and EXEC. */
  publishAll(
    messages: readonly Message[],
    done: (answers: readonly PublishAnswer[]) => void,
  ): readonly PublishAnswer[] | undefined {
    if (!this.#node.command.isUp) return messages.map(() => NOT_PUBLISHED)
    const tooLarge = messages.map(({ payload }) => this.#tooLarge(payload))
    if (tooLarge.some((answer) => answer !== undefined)) {
      return tooLarge.map((answer) => answer ?? ABORTED)
    }
    const answers: PublishAnswer[] = []
    const flights: Flight[] = []
    const refusals = new Map<Flight, PublishAnswer>()
    const counts = new Map<Flight, number>()
    let missing = messages.length
    // To each message the node replies QUEUED, or why it does not take it.
    const queued: FlightOwner = {
      answered: (flight, value) => {
        if (isError(value)) refusals.set(flight, this.#refusalOf(value.message))
        // MULTI was refused, and the message has been published by itself.
        else if (typeof value === 'number') counts.set(flight, value)
      },
      lost: () => {},
      ended: (flight) => this.#ended(flight),
    }
    this.#node.command.ask(
      onAnswer((value) => this.#node.rejections.note('multi', value)),
      ['MULTI'],
    )
    for (const [index, { space, key, payload }] of messages.entries()) {
      const land = (answer: PublishAnswer): void => {
        answers[index] = answer
        if (--missing === 0) done(answers)
      }
      flights.push(this.#send(space, key, payload, queued, land))
    }
    const all: Reply = {
      answered: (value) => {
        const results = Array.isArray(value) ? (value as readonly RespValue[]) : []
        const answered = flights.map((flight, index) => results[index] ?? counts.get(flight))
        const aborted = answered.includes(undefined)
          ? this.#abortOf(value, refusals)
          : NOT_PUBLISHED
        for (const [index, flight] of flights.entries()) {
          const result = answered[index]
          if (result === undefined) flight.fail(refusals.get(flight) ?? aborted)
          else this.#count(flight, result)
        }
      },
      lost: (wasSent) => {
        const answer = this.#lost(
          flights.reduce((sum, { bytes }) => sum + bytes, 0),
          wasSent,
        )
        for (const flight of flights) flight.fail(refusals.get(flight) ?? answer)
      },
    }
    this.#node.command.ask(all, ['EXEC'])
    return undefined
  }

  /** Publishes that the node has not answered, in order. */
  *inFlight(): IterableIterator<Flight> {
    for (const reply of this.#node.command.pending)
      if (reply instanceof Flight && !reply.isOver) yield reply
  }

  /** Publishes anew what another node has sent here, and has it answered. */
  takeOver(flight: Flight): void {
    const end = (answer: PublishAnswer): void => flight.fail(answer)
    const atOnce = this.publish(flight.space, flight.key, payloadOf(flight.payload), end)
    if (atOnce !== undefined) end(atOnce)
  }

  /** Sources are about to be subscribed to, or left: publishes that are on their way may meet them or not. */
  changing(sources: readonly Source[]): void {
    let isAny = false
    // Hundreds of names, and maybe thousands of publishes: only covers are compared with each.
    const covers = sources.filter((source) => source instanceof Cover)
    const names = new Set(sources.map(({ space, name }) => `${space} ${name}`))
    for (const flight of this.inFlight()) {
      const { space, key } = flight
      if (flight.isUncertain || !this.#tracked.includes(space)) continue
      const isMet =
        names.has(`${space} ${key}`) ||
        (space === 'channel' && covers.some((cover) => cover.matches(key)))
      if (!isMet) continue
      flight.isUncertain = true
      this.flights.add(flight)
      isAny = true
    }
    if (isAny) this.#liveness.beaconSoon()
  }

  /** The command connection is up, perhaps to another node. */
  commandUp(): void {
    this.#pace = new OncePace()
    this.#readSettings()
  }

  /** Reads the settings that cost gateways their links. The user of the gateway need not be allowed to. */
  #readSettings(): void {
    const take = (value: RespValue): void => {
      this.#sizeLimit = readSizeLimit(value)
      const advice = adviceOnOutputLimit(value)
      if (advice === undefined || advice === this.#advice) return
      this.#advice = advice
      this.#host.links.log.warn({ node: this.#node.rejections.address }, advice)
    }
    this.#node.command.ask(onAnswer(take), [
      'CONFIG',
      'GET',
      'client-output-buffer-limit',
      'maxmemory',
      ...SIZE_SETTINGS,
    ])
  }

  #send(
    space: PublishSpace,
    key: string,
    payload: Payload,
    owner: FlightOwner,
    done: (answer: PublishAnswer) => void,
  ): Flight {
    const { traffic } = this.#host
    const isTracked = this.#tracked.includes(space)
    const sources = isTracked ? this.#sourcesOf(space, key) : NOWHERE
    const sentMs = this.#turnMs()
    // Other commands follow within a transaction: what it meets is known only when a beacon has come behind it.
    const isBehind = isTracked && owner !== this.#single && this.#node.subscriber.connection.isUp
    const isUncertain = sources.isUncertain || isBehind
    const { expected } = sources
    const sent = this.#node.command.publish(space, key, payload)
    const facts = {
      bytes: sent.bytes,
      sentMs,
      expected,
      isUncertain,
      beacon: this.#liveness.nextBeacon,
    }
    const flight = new Flight(owner, { space, key, payload: sent }, facts, done)
    this.#node.command.expect(flight)
    traffic.inFlightBytes += sent.bytes
    if (flight.mayReturn) this.flights.add(flight)
    if (isUncertain) this.#liveness.beaconSoon()
    return flight
  }

  #ended(flight: Flight, answer?: PublishAnswer): void {
    this.flights.forget(flight)
    this.#landed(flight, answer)
  }

  #landed({ bytes, sentMs }: Pick<Flight, 'bytes' | 'sentMs'>, answer?: PublishAnswer): void {
    const { traffic } = this.#host
    traffic.inFlightBytes -= bytes
    if (typeof answer === 'number') {
      traffic.publishes++
      traffic.publishSeconds += (this.#turnMs() - sentMs) / 1_000
    }
    this.#host.landed()
  }

  /** When this turn first sent or ended a publish, in monotonic milliseconds: reading the clock for each costs more than it tells. */
  #turnMs(): number {
    if (this.#nowMs !== undefined) return this.#nowMs
    const { clock, links } = this.#host
    links.atEndOfTurn(() => (this.#nowMs = undefined))
    return (this.#nowMs = clock.monotonicMs())
  }

  /** The sources by which a message to this channel comes back. */
  #sourcesOf(space: PublishSpace, key: string): { expected: number; isUncertain: boolean } {
    const { interest } = this.#host
    const own = interest.find(space, key)
    const hasCovers = space === 'channel' && interest.hasCovers
    if (own === undefined && !hasCovers) return NOWHERE
    let expected = 0
    let isUncertain = false
    const add = ({ state, link }: Source): void => {
      if (state === 'out' || link !== this.#node.subscriber) return
      if (state === 'in') expected++
      else isUncertain = true
    }
    if (own !== undefined) add(own)
    if (hasCovers) for (const cover of interest.coversOf(key)) add(cover)
    return { expected, isUncertain }
  }

  /** Takes the number that the node has answered. */
  #count(flight: Flight, value: RespValue): void {
    if (typeof value === 'number') {
      flight.counted(value)
    } else if (!isError(value)) {
      flight.fail(NOT_PUBLISHED)
    } else if (
      !value.message.startsWith('MOVED ') ||
      !this.#host.redirected(flight, value.message)
    ) {
      flight.fail(this.#refusalOf(value.message))
    }
  }

  #refusalOf(line: string): PublishAnswer {
    const reply = causeOf(line)
    if (!isTransient(reply)) this.#host.peerLog.write('upstreamRefusesPublish', () => ({ reply }))
    return answerToRejection(reply)
  }

  /** The answer to the queued messages of a transaction that did not run, given the reply of EXEC and the rejected messages. */
  #abortOf(exec: RespValue, refusals: ReadonlyMap<Flight, PublishAnswer>): PublishAnswer {
    if (refusals.size === 0) return isError(exec) ? this.#refusalOf(exec.message) : NOT_PUBLISHED
    return [...refusals.values()].every((answer) => answer === NOT_PUBLISHED)
      ? NOT_PUBLISHED
      : ABORTED
  }

  /** The answer to a message above the size limit of the node. Sending it would end the connection for all publishers. */
  #tooLarge({ length }: Payload): PublishAnswer | undefined {
    const limit = this.#sizeLimit
    if (limit === undefined || length <= limit.bytes) return undefined
    const { setting, bytes } = limit
    this.#host.peerLog.write('upstreamRefusesPublish', () => ({
      bytes: length,
      setting,
      limit: bytes,
    }))
    // The limit may have been raised since it was read.
    this.#readSettings()
    return `ERR not published: the upstream accepts messages of up to ${bytes} bytes`
  }

  /** The answer to publishes of so many bytes whose connection has ended. */
  #lost(bytes: number, wasSent: boolean): PublishAnswer {
    if (!wasSent) return NOT_PUBLISHED
    if (bytes > LOWEST_SIZE_LIMIT) this.#host.peerLog.write('largePublishLost', () => ({ bytes }))
    return UNKNOWN
  }
}
