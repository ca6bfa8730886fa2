import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { backendAt, backendDirectives } from '../../support/application/backend-library.ts'
import { opener } from '../../support/wire/opened.ts'
import { variants } from '../../support/variants.ts'
import { batchingSuite } from './batching.suite.ts'
import { ownIdsSuite } from './own-ids.suite.ts'

batchingSuite()

const open = opener()

ownIdsSuite((directives) => open.server({ directives }))

/** Forwards TCP. After `forget`, it drops the packets of all open connections, as a NAT does after its timeout. */
async function natBefore(port) {
  const pairs = []
  const nat = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    for (const socket of [near, far]) open.onEnd(() => socket.destroy())
    near
      .on('error', () => {})
      .pipe(far.on('error', () => {}))
      .pipe(near)
    pairs.push([near, far])
  }).listen(0, '127.0.0.1')
  open.onEnd(() => void nat.close())
  await once(nat, 'listening')
  const forget = () => pairs.flat().forEach((socket) => socket.unpipe().resume())
  return { url: `http://127.0.0.1:${nat.address().port}`, forget }
}

test.each(
  variants(
    [
      ['publish', 1, ['room:7', 'x'], 1],
      ['publish', 32, ['room:7', 'x'], 1],
      ['ban', 32, ['42'], 0],
    ],
    (_, at) => at === 1,
  ),
)(
  '%s succeeds after %i pooled connections were dropped silently',
  async (name, connections, args, published) => {
    const server = await open.server({ directives: backendDirectives() })
    const { url, forget } = await natBefore(server.httpPort)
    let posts = 0
    const backend = backendAt(url, {
      timeoutMs: 9000,
      fetch: (to, init) => ((posts += init.method === 'POST'), fetch(to, init)),
    })
    await Promise.all(Array.from({ length: connections }, () => backend.position('room:7')))
    // `fetch` frees a connection in the next event-loop iteration.
    await backendAt(server.url).position('room:7')
    forget()
    posts = 0
    await backend[name](...args)
    expect(posts).toBe(2)
    expect(server.core.counters.messagesPublished).toBe(published)
  },
)

test('a retry is recognized after more publishes than publish-max-ids-per-user', async () => {
  const { url, core } = await open.server({
    directives: { ...backendDirectives(), 'publish-max-ids-per-user': '10' },
  })
  let isLost = true
  const { publish } = backendAt(url, {
    async fetch(to, init) {
      const response = await fetch(to, init)
      if (!isLost) return response
      isLost = false
      throw new Error('ECONNRESET')
    },
  })
  await Promise.all(Array.from({ length: 100 }, () => publish('a', 'x')))
  expect(core.counters).toMatchObject({ messagesPublished: 100, publishRepeats: 100 })
})
