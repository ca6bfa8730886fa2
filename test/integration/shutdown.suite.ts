import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { freePort } from '../support/network/free-port.ts'
import {
  embedIn,
  hostApplication,
  hostDirectives,
  serve,
} from '../support/application/host-application.ts'
import { LineConnection } from '../support/wire/line-connection.ts'

/** The plugin's stop, with directives that keep its history. */
export function closesAfterTheApplication(setup: () => Promise<Record<string, string>>): void {
  test("publishes until the application's requests and close hooks have ended", async () => {
    const port = await freePort()
    const directives = { ...hostDirectives(), port, history: 'room:*', ...(await setup()) }
    // Longer than the test may take, so a connection that turns idle must not hold up the close.
    const app = hostApplication({ forceCloseConnections: 'idle', keepAliveTimeout: 600_000 })
    const publishLater = async (payload: string) => {
      await sleep(50)
      return app.respcast.publish('room:1', payload)
    }
    app.addHook('onClose', () => publishLater('earlier'))
    await embedIn(app, { directives })
    app.addHook('onClose', () => publishLater('later'))
    let closed: Promise<unknown> | undefined
    app.get('/slow', () => {
      closed = app.close()
      return publishLater('request')
    })
    const { http, subscriber } = await serve(app)
    const page = await subscriber('/ws', 'room:1')
    const backend = await LineConnection.open(port)
    await backend.raw.subscribe('room:1')

    expect((await http.send('/slow')).status).toBe(200)
    await Promise.all([closed, backend.raw.closed])
    const all = ['request', 'later', 'earlier']
    expect((await page.closed)?.code).toBe(4503)
    expect(page.takeAll()).toContain('request')
    expect(backend.pushes('message').map(([, , payload]) => payload)).toEqual(all)

    await embedIn(hostApplication(), { directives })
    expect((await LineConnection.follow(port, 'room:1', '0')).events).toEqual(all)
  })
}
