import { onTestFinished, vi } from 'vitest'
import {
  connect,
  type ConnectOptions,
  type RespcastClient,
} from '../../../../../web/client/index.ts'
import type { OpenSocket } from '../../../../../web/client/environment.ts'
import { fallBack } from '../../../../../web/client/fallback/fallback.ts'
import { FakeClock } from '../../../../support/core/fake-clock.ts'
import { FakeSocket, settle } from './fake-server.ts'

/** The ways in which a WebSocket fails. */
export const SOCKET_FAULTS = [
  'refused',
  'unanswered',
  'cut after the 101',
  'silent after the 101',
  'cut after the login',
  'silent after the login',
] as const

const HTML = '<!doctype html>\n\n<title>Sign in</title>\n\n'

function page(status: number): () => Promise<Response> {
  return async () => new Response(HTML, { status, headers: { 'content-type': 'text/html' } })
}

/** The ways in which a request for a stream fails. */
export const STREAM_FAULTS = {
  refused: () => Promise.reject(new TypeError('fetch failed')),
  unanswered: () => new Promise<Response>(() => undefined),
  'HTML with 200': page(200),
  'HTML with 400': page(400),
  'HTML with 401': page(401),
  'HTML with 403': page(403),
  'HTML with 503': page(503),
  'foreign JSON with 403': async () => Response.json({ error: 'blocked' }, { status: 403 }),
}

const ACCEPTED = 'event: token\ndata: {"about":"accepted","user":"jwt:42","leftMs":86400000}\n\n'

let networks = 0

/** A server behind a network that can break either transport, on a fake clock. It replaces `fetch` until the test ends. */
export class FakeNetwork {
  readonly clock = new FakeClock()
  /** The transport of each attempt and probe. */
  readonly attempts: ('websocket' | 'sse')[] = []
  socketFault: (typeof SOCKET_FAULTS)[number] | undefined
  /** Answers in place of the server, unless it returns undefined. */
  streamFault: ((url: string) => Promise<Response> | undefined) | undefined
  /** Open streams get no keep-alive comments. */
  silencesStreams = false
  readonly #open = new Map<() => void, 'websocket' | 'sse'>()
  readonly #streams = new Set<ReadableStreamDefaultController<Uint8Array>>()

  constructor() {
    vi.stubGlobal('fetch', (url: string, { signal }: { signal: AbortSignal }) => {
      this.attempts.push('sse')
      return this.streamFault?.(url) ?? Promise.resolve(this.#stream(signal))
    })
    onTestFinished(() => void vi.unstubAllGlobals())
  }

  /** The transports of the connections that work. */
  get working(): string[] {
    return [...this.#open.values()]
  }

  client(options: ConnectOptions = { token: 'a.b.c' }, random = () => 0.5): RespcastClient {
    const settings = { transports: ['websocket', 'sse'], ...options }
    const client = connect(`ws://fake-${++networks}/ws`, settings, {
      clock: this.clock,
      random,
      openSocket: this.#openSocket,
      fallBack: async (url, environment) => fallBack(url, environment),
      isOffline: () => false,
      onWake: () => () => undefined,
    })
    onTestFinished(() => client.close())
    return client
  }

  /** Breaks the connections that work. */
  cut(): void {
    for (const end of this.#open.keys()) end()
    this.#open.clear()
  }

  /** Closes the streams as a server that stops. */
  stopStreams(): void {
    const event = 'event: close\ndata: {"code":4503,"reason":"draining|0|"}\n\n'
    for (const controller of this.#streams) controller.enqueue(Buffer.from(event))
  }

  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.clock.advance(1000)
      await settle()
    }
  }

  readonly #openSocket: OpenSocket = (url, protocols, listener) => {
    this.attempts.push('websocket')
    const fault = this.socketFault
    const socket = new FakeSocket(url, protocols, listener)
    const end = (): void => void socket.end()
    queueMicrotask(() => {
      if (fault !== 'refused' && fault !== 'unanswered') socket.open()
      if (fault === undefined || fault.endsWith('login'))
        socket.push('token', 'accepted', 'jwt:42', 86_400_000)
      if (fault === 'refused' || fault?.startsWith('cut')) end()
    })
    if (fault !== undefined) return socket
    this.#open.set(end, 'websocket')
    socket.sent = () =>
      queueMicrotask(() => {
        for (const [name, ...names] of socket.commands()) {
          if (name === 'SUBSCRIBE') socket.confirm('subscribe', ...names)
          else socket.receive('+PONG\r\n')
        }
      })
    return socket
  }

  #stream(signal: AbortSignal): Response {
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        controller.enqueue(Buffer.from(`retry: 3000\n\n${ACCEPTED}`))
        const pings = this.clock.every(25_000, () => {
          if (!this.silencesStreams) controller.enqueue(Buffer.from(':\n\n'))
        })
        const end = (): void => {
          pings.cancel()
          this.#streams.delete(controller)
          this.#open.delete(end)
          controller.error(new Error('cut'))
        }
        this.#open.set(end, 'sse')
        this.#streams.add(controller)
        signal.addEventListener('abort', end)
      },
    })
    return new Response(body, { headers: { 'content-type': 'text/event-stream' } })
  }
}
