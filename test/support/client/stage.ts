import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { CLOSES } from '../../../server/access/client/close.ts'
import type { MemoryHistoryStore } from '../../../server/history/memory-store.ts'
import { FakeClock } from '../core/fake-clock.ts'
import { startServer } from '../server.ts'

/** Messages that each channel keeps. */
export const KEPT = 12

export type Stage = Awaited<ReturnType<typeof startStage>>

/** A real server behind a proxy that can drop its connections. Its clock is fake, so that a grace period takes no time. */
export async function startStage() {
  const clock = new FakeClock()
  const directives = {
    history: `room:* count ${KEPT} age 86400`,
    presence: 'room:*',
    'presence-grace': '2',
  }
  const server = await startServer({ clock, directives })
  const sockets = new Set<Socket>()
  const proxy = createServer({ noDelay: true }, (client) => {
    const target = connect({ port: server.httpPort, host: '127.0.0.1', noDelay: true })
    client.pipe(target).pipe(client)
    for (const socket of [client, target]) {
      sockets.add(socket.on('error', () => undefined))
      socket.on('close', () => {
        sockets.delete(socket)
        for (const one of [client, target]) one.destroy()
      })
    }
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const history = server.core.history as MemoryHistoryStore
  const cut = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  return {
    server,
    clock,
    history,
    url: `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}/ws`,
    cut,
    /** As after a failover behind gateways: the kept messages and their numbers stay. A standalone restart would erase them. */
    beginEpoch(): void {
      cut()
      for (const client of [...server.core.clients.all()]) client.close(CLOSES.peerClosed)
      history.head = { epoch: history.head.epoch + 1, number: history.head.number }
    },
    async stop(): Promise<void> {
      cut()
      proxy.close()
      const ticking = setInterval(() => clock.advance(1000), 5)
      await server.stop()
      clearInterval(ticking)
    },
  }
}
