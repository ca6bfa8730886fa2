import { once } from 'node:events'
import { createServer, request, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import { onTestFinished } from 'vitest'

const host = '127.0.0.1'

/**
 * Starts an HTTP and WebSocket proxy on loopback, and returns its URL.
 *
 * @param route Returns the port for a request, and may change its path and headers.
 */
export async function rewritingProxy(
  route: (incoming: IncomingMessage) => number,
): Promise<string> {
  const proxy = createServer((incoming, response) => {
    const port = route(incoming)
    const { method, url: path, headers } = incoming
    const outgoing = request({ host, port, method, path, headers, agent: false }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    )
    incoming.pipe(outgoing).on('error', () => response.destroy())
  }).on('upgrade', (incoming, socket) => {
    const server = connect(route(incoming), host)
    const lines = Object.entries(incoming.headers).map((pair) => `${pair.join(': ')}\r\n`)
    server.write(`GET ${incoming.url} HTTP/1.1\r\n${lines.join('')}\r\n`)
    pipeline(socket, server, socket, () => {})
  })
  await once(proxy.listen(0, host), 'listening')
  onTestFinished(() => proxy.close().closeAllConnections())
  return `http://${host}:${(proxy.address() as AddressInfo).port}`
}
