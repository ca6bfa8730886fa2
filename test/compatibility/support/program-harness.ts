/** Code around a documented program that makes it run to its end and print a result. */
interface Harness {
  /** Defines what the page leaves to its reader. */
  readonly before?: string
  readonly after?: string
  /** The expected output; `token` is any token with which the subject 42 logs in. */
  readonly output: string
}

/** Node.js 20 has no global WebSocket, and a page has a relative `/token` endpoint. */
const PAGE = `
  import { WebSocket as NodeWebSocket } from 'ws'
  Object.assign(globalThis, {
    WebSocket: NodeWebSocket,
    fetch: async () => new Response(process.env.TOKEN),
  })`

/** React renders into a stub: the components of the example create no DOM nodes while the channel is allowed. */
const REACT = `${PAGE}
  import { createRoot } from 'react-dom/client'
  import { connect } from 'respcast/client'
  Object.assign(globalThis, { window: { HTMLIFrameElement: class {}, document: {} } })
  const container = { nodeType: 1, nodeName: 'DIV', tagName: 'DIV', ownerDocument: null, addEventListener() {} }
  const root = createRoot(Object.create(container))
  const client = connect('wss://push.example.com/ws', { token: process.env.TOKEN })
  const reload = console.error
  let rendered = ''
  function Lines({ lines = [''] }) {
    rendered = lines.join()
    return null
  }`

/** By the name of the program. */
export const HARNESSES: Readonly<Record<string, Harness>> = {
  embed: {
    after: `
      import { createClient } from 'redis'
      const subscriber = await createClient({ url: 'redis://127.0.0.1:6380' }).connect()
      await subscriber.subscribe('news', () => {})
      const response = await fetch(app.listeningOrigin + '/news', {
        method: 'POST',
        headers: { 'content-type': 'application/json', connection: 'close' },
        body: '{"headline":"hello"}',
      })
      console.log(await response.text())
      subscriber.destroy()
      await app.close()`,
    output: '{"receivers":1}',
  },
  browser: {
    before: PAGE,
    after: `
      await client.call('PING')
      client.close()`,
    output: 'hello',
  },
  react: {
    before: REACT,
    after: `
      const pause = () => new Promise((resolve) => setTimeout(resolve, 10))
      while (client.state.status !== 'online' || (await client.publish('room:7', 'hello')) === 0) await pause()
      while (rendered === '') await pause()
      console.log(rendered)
      root.unmount()
      client.close()`,
    output: 'hello',
  },
  'mint-jose': { output: 'token' },
  'mint-python': { output: 'token' },
  'mint-library': { output: 'token' },
  'node-redis': { output: 'hello' },
  ioredis: { output: 'hello' },
  'test-server': { output: "[ 'hello', 'there' ] 1" },
}
