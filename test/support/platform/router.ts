import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request as forward } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { connect } from 'node:net'
import { onTestFinished } from 'vitest'

/** A platform's proxy. It appends the client's address to X-Forwarded-For, and sends new requests to `target`. */
export async function startRouter(tls?, onEnd = onTestFinished) {
  const router = { url: '', port: 0, target: 0 }
  const headersOf = ({ headers, socket }) => ({
    ...headers,
    'x-forwarded-for': [headers['x-forwarded-for'] ?? [], socket.remoteAddress].flat().join(', '),
    'x-forwarded-proto': tls ? 'https' : 'http',
  })
  const server = tls
    ? createSecureServer({ cert: readFileSync(tls.cert), key: readFileSync(tls.key) })
    : createServer()
  server.on('request', (request, response) => {
    const options = {
      host: '127.0.0.1',
      port: router.target,
      method: request.method,
      path: request.url,
      headers: headersOf(request),
    }
    const out = forward(options, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode, answer.headers)),
    )
    request.pipe(out).on('error', () => response.destroy())
  })
  server.on('upgrade', (request, socket) => {
    const out = connect(router.target, '127.0.0.1')
    const lines = Object.entries(headersOf(request)).map((pair) => pair.join(': '))
    out.write([`GET ${request.url} HTTP/1.1`, ...lines, '', ''].join('\r\n'))
    socket.on('error', () => out.destroy())
    out.on('error', () => socket.destroy())
    socket.pipe(out).pipe(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onEnd(() => server.close().closeAllConnections())
  router.port = server.address().port
  router.url = `${tls ? 'https' : 'http'}://127.0.0.1:${router.port}`
  return router
}
