import { onTestFinished, vi } from 'vitest'
import { TestServer } from '../../../web/testing/index.ts'

/** An unsigned JWT. */
export function tokenOf(sub: string, claims = {}): string {
  return [{ alg: 'none' }, { sub, ...claims }, 'signature']
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
}

/** A server in memory, and provider options whose tokens are for the user in `cookie`. `printed` collects the console's output. */
export function sessionBed() {
  const cookie = { user: 'ann' }
  const server = new TestServer({
    history: { room: { sender: true } },
    presence: ['room'],
    login: (token = tokenOf(cookie.user)) =>
      `jwt:${JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()).sub}`,
  })
  const printed: string[] = []
  for (const level of ['warn', 'error'] as const) {
    const spy = vi
      .spyOn(console, level)
      .mockImplementation((text) => void printed.push(`${level}: ${String(text)}`))
    onTestFinished(() => spy.mockRestore())
  }
  onTestFinished(() => void vi.unstubAllGlobals())
  const options = {
    url: 'http://test',
    token: vi.fn<() => string>(() => tokenOf(cookie.user)),
    codec: 'text',
    WebSocket: server.WebSocket,
    reconnect: { baseMs: 1, maxMs: 1 },
  } as const
  return { server, cookie, options, printed }
}

/** Waits for everything that a server in memory has to send. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/** Makes a follower of `room` miss messages for good. */
export function loseMessages(server: TestServer, ...payloads: string[]): void {
  server.closeAll()
  for (const payload of payloads) server.publish('room', payload)
  server.trim('room')
}
