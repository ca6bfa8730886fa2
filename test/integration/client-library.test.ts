import { expect, onTestFinished, test } from 'vitest'
import { run } from '../support/programs/packaged.ts'
import { ROOT } from '../support/process.ts'
import { startServer } from '../support/server.ts'

/** Runs a module on the built library, with `url` and `token` of a server and `ws`. It has to end by itself. @returns Its lines. */
async function outputOf(program: string): Promise<string[]> {
  const server = await startServer({ directives: { 'ws-max-payload': '4kb', presence: 'news' } })
  onTestFinished(() => server.stop())
  const token = await server.mint('42', { channels: ['news'], presence: ['news'] })
  const source = `import { WebSocket } from 'ws'; const [, url, token] = process.argv; ${program}`
  const { stdout } = await run(ROOT, process.execPath, [
    '--input-type=module',
    '-e',
    source,
    server.wsUrl,
    token,
  ])
  return stdout.trimEnd().split('\n')
}

test('a burst leaves in as few frames as the server allows, and a disconnected client lets Node.js exit', async () => {
  const lines = await outputOf(`
    import { connect } from 'respcast/client'
    let frames = 0
    class Counting extends WebSocket {
      send(bytes) { frames++; super.send(bytes) }
    }
    const client = connect(url, { token, WebSocket: Counting })
    await client.connect()
    const replies = await Promise.all(Array.from({ length: 1000 }, () => client.publish('news', 'x')))
    console.log(replies.length, frames)
    client.disconnect()`)
  // A command has 34 bytes: 120 fit into a frame.
  expect(lines).toEqual(['1000 9'])
})

test('a client whose tokens are rejected lets Node.js exit', async () => {
  const lines = await outputOf(`
    import { connect } from 'respcast/client'
    const client = connect(url, { token: () => 'a.b.c', WebSocket, reconnect: { baseMs: 1 } })
    client.on('error', ({ code }) => console.log(code))`)
  expect(lines).toEqual(['ERR_DENIED'])
})

test('debug: true loads the logger, which writes to the console', async () => {
  const lines = await outputOf(`
    import { connect } from 'respcast/client'
    const client = connect(url + '?key=private', { token, WebSocket, debug: true })
    await client.subscribe('news').ready
    client.close()`)
  expect(lines).toContain('[respcast] > TRY SUBSCRIBE "news"')
  expect(lines.join()).not.toContain('private')
})

test('a built binding shows presence through the minified client', async () => {
  const lines = await outputOf(`
    import { connect } from 'respcast/client'
    import { presence } from 'respcast/svelte'
    const client = connect(url, { token, WebSocket })
    await client.subscribe('news').ready
    presence(client, 'news').subscribe(({ status, members, setState }) => {
      if (status !== 'live') return
      console.log(JSON.stringify([...members.values()]))
      if (members.get('jwt:42').state) client.close()
      else setState('away')
    })`)
  expect(lines).toEqual([
    '[{"user":"jwt:42","subject":"42"}]',
    '[{"user":"jwt:42","subject":"42","state":"away"}]',
  ])
})

test('rendering on a server does not start a lazy client', async () => {
  const lines = await outputOf(`
    import { createElement } from 'react'
    import { renderToString } from 'react-dom/server'
    import { createSSRApp } from 'vue'
    import * as renderer from 'vue/server-renderer'
    import { connect } from 'respcast/client'
    import * as react from 'respcast/react'
    import * as svelte from 'respcast/svelte'
    import * as vue from 'respcast/vue'
    const client = connect('/ws', { lazy: true, token })
    const News = () => react.useChannel('news').status
    console.log(renderToString(createElement(react.RespcastProvider, { client }, createElement(News))))
    const app = createSSRApp({ setup: () => ({ news: vue.useChannel('news') }), template: '{{ news.status }}' })
    console.log(await renderer.renderToString(app.use(vue.respcast(client))))
    svelte.channel(client, 'news').subscribe(({ status }) => console.log(status))()
    console.log(client.state.status)
    await client.connect().catch(({ code }) => console.log(code))`)
  expect(lines).toEqual(['pending', 'pending', 'pending', 'idle', 'ERR_SETUP'])
})

test('the client and the store of the bindings work without the globals that React Native may lack', async () => {
  const lines = await outputOf(`
    const { signal } = new AbortController()
    signal.throwIfAborted = globalThis.EventTarget = globalThis.CustomEvent = undefined
    globalThis.URL = class extends URL {
      get protocol() { throw new Error('not implemented') }
    }
    const { connect } = await import('respcast/client')
    const { channel } = await import('respcast/svelte')
    const client = connect(url, { token, WebSocket, codec: 'text' })
    const heard = new Promise((resolve) => {
      channel(client, 'news').subscribe((state) => state.value && resolve(state))
    })
    await client.connect()
    await client.publish('news', 'hello', { signal })
    const { status, value } = await heard
    console.log(status, value.data)
    client.close()`)
  expect(lines).toEqual(['live hello'])
})
