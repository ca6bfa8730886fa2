import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tokenMinter } from 'respcast/token'

const server = process.env.RESPCAST_URL ?? 'http://127.0.0.1:8080'
const port = Number(process.env.PORT ?? 3000)
const minter = tokenMinter({
  issuer: 'examples',
  audience: 'examples',
  secret: process.env.RESPCAST_JWT_SECRET ?? '',
})

const read = (name) => readFileSync(new URL(import.meta.resolve(name)))
const files = new Map([
  ['/', ['text/html', read('./index.html')]],
  ['/main.js', ['text/javascript', read('./main.js')]],
  ['/client.js', ['text/javascript', read('respcast-client')]],
  [
    '/config.json',
    ['application/json', JSON.stringify({ url: `${server.replace('http', 'ws')}/ws` })],
  ],
])

async function answer({ method, url }, response) {
  if (method === 'POST' && url === '/token') {
    const token = await minter.mint({ sub: 'reader', subscribe: ['news:*'] })
    response.writeHead(200, { 'Cache-Control': 'no-store' }).end(token)
  } else if (files.has(url)) {
    const [type, body] = files.get(url)
    response.writeHead(200, { 'Content-Type': type }).end(body)
  } else {
    response.writeHead(404).end()
  }
}

createServer((request, response) => {
  answer(request, response).catch((error) => {
    console.error(error)
    response.writeHead(500).end()
  })
}).listen(port, '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`))
