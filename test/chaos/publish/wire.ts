import type { WebSocket } from 'ws'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf } from '../../support/topologies/ask-node.ts'

const PAYLOAD = /<\d+ \d+>/g

/** Counts what publishers really send, so that a run can show that it has exercised retries, pipelines and batches. */
export class Wire {
  /** Attempts of pages to send a message that the subscriber already had, and so lost replies. */
  repeats = 0
  /** Requests of backends that repeated several such messages. */
  repeatedBatches = 0
  /** The messages in each request of a backend. */
  readonly batches: number[] = []
  /** For each attempt in a burst, the publishes in flight on its connection, by the gateway's build. */
  readonly depths = { current: [] as number[], released: [] as number[] }
  /** Error replies to a publish with further ones in flight, by their prefix. */
  readonly errorsInPipelines = new Map<string, number>()
  /** Connections that closed with several publishes in flight. */
  cutPipelines = 0
  /** Messages of bursts that were resent to a gateway of the other build. */
  moved = 0
  readonly #lastBuilds = new Map<string, Build>()
  readonly #hasArrived: (payload: string) => boolean

  constructor(hasArrived: (payload: string) => boolean) {
    this.#hasArrived = hasArrived
  }

  /** Counts a request of a backend. */
  request(body: string): void {
    const payloads = body.match(PAYLOAD) ?? []
    if (payloads.length > 0) this.batches.push(payloads.length)
    if (payloads.filter(this.#hasArrived).length > 1) this.repeatedBatches++
  }

  /** Watches the connection of a page that subscribes to nothing. @param build Unknown behind the load balancer. */
  tap(socket: WebSocket, build: Build | undefined): void {
    const [commands, replies] = [new RespReader(), new RespReader()]
    /** For each command without a reply, true if it is a publish. */
    const waiting: boolean[] = []
    let depth = 0
    const send = socket.send.bind(socket)
    socket.send = (bytes: Uint8Array) => {
      for (const command of valuesOf(commands, bytes)) {
        const [name, ...args] = (command as RespValue[]).map(textOf)
        const [payload] = (name !== 'XCHECK' && args.join().match(PAYLOAD)) || []
        waiting.push(payload !== undefined)
        if (payload !== undefined) this.#attempt(payload, ++depth, build)
      }
      send(bytes)
    }
    socket.on('message', (bytes: ArrayBuffer) => {
      for (const reply of valuesOf(replies, new Uint8Array(bytes))) {
        if (isPush(reply) || !waiting.shift()) continue
        if (--depth === 0 || !isError(reply)) continue
        const [prefix] = reply.message.split(' ', 1)
        this.errorsInPipelines.set(prefix, (this.errorsInPipelines.get(prefix) ?? 0) + 1)
      }
    })
    socket.on('close', () => (this.cutPipelines += Number(depth > 1)))
  }

  #attempt(payload: string, depth: number, build: Build | undefined): void {
    if (this.#hasArrived(payload)) this.repeats++
    if (build === undefined) return
    this.depths[build].push(depth)
    if ((this.#lastBuilds.get(payload) ?? build) !== build) this.moved++
    this.#lastBuilds.set(payload, build)
  }
}

/** The server that a gateway runs. */
export type Build = 'current' | 'released'

function* valuesOf(reader: RespReader, bytes: Uint8Array): Generator<RespValue> {
  reader.push(bytes)
  for (let value = reader.next(); value !== undefined; value = reader.next()) yield value
}
