import { Socket } from 'node:net'
import { EventEmitter } from 'node:events'
import { describe, expect, test, vi } from 'vitest'
import { CLOSES } from '../../../../server/access/client/close.ts'
import { Connection } from '../../../../server/net/transport/connection.ts'
import { KeepAlive } from '../../../../server/net/transport/keep-alive.ts'
import {
  serveWebSocket,
  WebSocketSink,
  type ServedWebSocket,
} from '../../../../server/net/transport/websocket.ts'
import { command, TestCore } from '../../../support/core/test-core.ts'

/** A WebSocket of ws as far as it is used: it notes what it is told. */
class FakeWebSocket extends EventEmitter {
  readonly OPEN = 1
  readyState = 1
  isPaused = false
  extensions = 'permessage-deflate'
  readonly calls: string[] = []

  close(code: number, reason: string): void {
    this.calls.push(`close ${code} ${reason}`)
    this.readyState = 2
  }

  ping(): void {
    this.calls.push('ping')
  }

  terminate(): void {
    this.calls.push('terminate')
  }

  pause(): void {
    this.calls.push('pause')
    this.isPaused = true
  }

  resume(): void {
    this.calls.push('resume')
    this.isPaused = false
  }

  /** As the type that ws has for it. */
  get served(): ServedWebSocket {
    return this as unknown as ServedWebSocket
  }
}

describe('A sink on a WebSocket with compression', () => {
  test.each([
    ['permessage-deflate', true],
    ['', false],
  ])(
    'with the negotiated extensions "%s" asks for compressed frames: %s',
    (extensions, compresses) => {
      const webSocket = Object.assign(new FakeWebSocket(), { extensions })
      const sink = new WebSocketSink(webSocket.served, new Socket(), 65_536)
      expect([sink.framed, sink.compresses]).toEqual([true, compresses])
    },
  )

  test('writes nothing after the close frame', () => {
    const webSocket = new FakeWebSocket()
    const socket = new Socket()
    const write = vi.spyOn(socket, 'write')
    const sink = new WebSocketSink(webSocket.served, socket, 65_536)
    sink.end({ code: 4403, reason: 'why' })
    expect(sink.write([Buffer.from('late')])).toBe(true)
    expect(webSocket.calls).toEqual(['close 4403 why'])
    expect(write).not.toHaveBeenCalled()
  })

  test('closes with 1000 where there is nothing to tell, and hands the rest on', () => {
    const webSocket = new FakeWebSocket()
    const sink = new WebSocketSink(webSocket.served, new Socket(), 65_536)
    sink.pause()
    sink.resume()
    sink.end(undefined)
    sink.terminate()
    expect(webSocket.calls).toEqual(['pause', 'resume', 'close 1000 ', 'terminate'])
  })
})

/** A WebSocket that is served: its client is nobody, until it logs in. */
function serve() {
  const core = new TestCore({ 'ws-ping-interval': '10', 'ws-pong-timeout': '5' })
  const { client, sink } = core.connect({ transport: 'websocket' })
  const connection = new Connection(client, core.limits.webSocketParsers, core, undefined)
  const webSocket = new FakeWebSocket()
  const keepAlive = new KeepAlive(core.clock, core.scheduler, core.config, () => 0.5)
  serveWebSocket(webSocket.served, connection, {
    keepAlive,
    guard: core.guard,
    scheduler: core.scheduler,
    nowMs: () => core.clock.monotonicMs(),
    tokenSizeAdvice: () => '',
  })
  const wait = (seconds: number): void => {
    for (let second = 0; second < seconds; second++) core.clock.advance(1_000)
  }
  return { core, client, sink, webSocket, wait }
}

describe('A WebSocket that is served', () => {
  test('hands its messages to the connection', () => {
    const { core, sink, webSocket, client } = serve()
    webSocket.emit('message', command('PING'), true)
    core.turn.end()
    expect(sink.takeMessages()).toEqual(['-NOAUTH Authentication required.\r\n'])
    expect(client.commands).toBe(1)
  })

  test('takes a text message for a whole line, and a binary one for bytes', () => {
    const { core, sink, webSocket } = serve()
    webSocket.emit('message', Buffer.from('PING'), false)
    core.turn.end()
    expect(sink.takeMessages()).toEqual(['-NOAUTH Authentication required.\r\n'])
    webSocket.emit('message', Buffer.from('PING'), true)
    core.turn.end()
    expect(sink.takeMessages()).toEqual([])
  })

  test.each([
    ['a pong', (webSocket: FakeWebSocket) => webSocket.emit('pong')],
    ['a message', (webSocket: FakeWebSocket) => webSocket.emit('message', command('PING'), true)],
  ])('is alive after %s', (_name, answer) => {
    const { webSocket, wait, client } = serve()
    wait(10)
    expect(webSocket.calls).toEqual(['ping'])
    answer(webSocket)
    wait(6)
    expect(client.closeCause).not.toBe(CLOSES.noPong)
  })

  test('is ended if it does not answer a ping', () => {
    const { webSocket, wait, client, sink } = serve()
    // It has to log in by then, or be closed for that.
    client.authenticate()
    wait(15)
    expect([webSocket.calls, client.closeCause, sink.terminated]).toEqual([
      ['ping'],
      CLOSES.noPong,
      true,
    ])
  })

  test.each(['ping', 'pong'])('may send 30 %ss at once and ten a second', (kind) => {
    const { core, webSocket, client } = serve()
    for (let i = 0; i < 30; i++) webSocket.emit(kind)
    core.clock.advance(500)
    for (let i = 0; i < 5; i++) webSocket.emit(kind)
    expect(client.closed).toBe(false)
    webSocket.emit(kind)
    expect(client.closeCause).toBe(CLOSES.pingFlood)
  })

  test.each([
    ['WS_ERR_UNSUPPORTED_MESSAGE_LENGTH', CLOSES.messageTooLarge],
    ['WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH', CLOSES.messageTooLarge],
    ['WS_ERR_INVALID_UTF8', CLOSES.badFrame],
    ['WS_ERR_TOO_MANY_BUFFERED_PARTS', CLOSES.badFrame],
    ['ECONNRESET', undefined],
  ])('is closed in the turn of the error %s, if it is about a frame', (code, cause) => {
    const { webSocket, client } = serve()
    webSocket.emit('error', Object.assign(new Error('x'), { code }))
    expect(client.closeCause).toBe(cause)
  })

  test.each<[string, (webSocket: FakeWebSocket) => unknown]>([
    ['messages', (webSocket) => webSocket.emit('message', command('PING'), true)],
    ['direct input', (webSocket) => webSocket.served.link?.receivedLent(command('PING'))],
    ['pings', (webSocket) => webSocket.emit('ping')],
    ['pongs', (webSocket) => webSocket.emit('pong')],
  ])('yields to other clients between the %s of a closed client', (_name, send) => {
    const { core, webSocket, client } = serve()
    send(webSocket)
    expect(webSocket.calls).toEqual([])
    client.close(CLOSES.pingFlood)
    for (let turn = 0; turn < 2; turn++) {
      send(webSocket)
      send(webSocket)
      expect(webSocket.calls.splice(0)).toEqual(['pause'])
      core.turn.end()
      expect(webSocket.calls.splice(0)).toEqual(['resume'])
    }
  })

  test('is gone once it is closed, and pinged no more', () => {
    const { core, webSocket, wait, client } = serve()
    webSocket.emit('close')
    expect([client.closeCause, core.clients.size]).toEqual([CLOSES.peerClosed, 0])
    wait(100)
    expect(webSocket.calls).toEqual([])
  })
})
