import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import express from 'express'
import { fastify } from 'fastify'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { attach, respcast } from '../../../../server/index.ts'
import { makeCertificates } from '../../../support/network/certificates.ts'

const OPTIONS = { directives: { port: 0 } }
const files = await makeCertificates()
const [ca, cert, key] = [files.ca, files.server.cert, files.server.key].map((path) =>
  readFileSync(path),
)
files.remove()

const seenOf = ({ method, url, headers, body }) => ({ method, url, headers, body, end: 'END' })

async function onExpress(server, isEmbedded) {
  server.on(
    'request',
    express().use(express.json(), (request, response) => response.json(seenOf(request))),
  )
  if (isEmbedded) await attach(server, OPTIONS)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { server, close: () => server.close().closeAllConnections() }
}

const HOSTS = {
  Express: (isEmbedded) => onExpress(createServer(), isEmbedded),
  'Express with TLS': (isEmbedded) => onExpress(createHttpsServer({ cert, key }), isEmbedded),
  'Express with its own listeners': (isEmbedded) => {
    const answer = ({ rawHeaders }, socket) =>
      socket
        .on('error', () => {})
        .end(rawHeaders.join())
        .resume()
    const server = createServer({
      shouldUpgradeCallback: ({ headers }) => headers.upgrade !== 'h2c',
    })
    return onExpress(server.on('upgrade', answer).on('connect', answer), isEmbedded)
  },
  async Fastify(isEmbedded) {
    const app = fastify({ forceCloseConnections: true }).all('/mine', async (request) =>
      seenOf(request),
    )
    if (isEmbedded) await app.register(respcast, OPTIONS)
    await app.listen({ port: 0, host: '127.0.0.1' })
    return { server: app.server, close: () => app.close() }
  },
}

const OFFERS = {
  nothing: '',
  h2c: 'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n',
  TLS: 'Connection: keep-alive, Upgrade\r\nUpgrade: TLS/1.2\r\n',
  websocket: 'Connection: Upgrade\r\nUpgrade: websocket\r\n',
}
const get = (more = '') => `GET /mine HTTP/1.1\r\nHost: a\r\n${more}\r\n`
const post = (more) => get(`Content-Type: application/json\r\n${more}`).replace('GET', 'POST')

/** What to send, in turns with what to wait for. */
const SCRIPTS = {
  'no body': (offer) => [get(offer), /END/],
  'a body': (offer) => [`${post(`${offer}Content-Length: 7\r\n`)}{"a":1}`, /END/],
  chunks: (offer) => [
    `${post(`${offer}Transfer-Encoding: chunked\r\n`)}3\r\n{"a\r\n4\r\n":1}\r\n0\r\n\r\n`,
    /END/,
  ],
  '100-continue': (offer) => [
    post(`${offer}Expect: 100-continue\r\nContent-Length: 7\r\n`),
    /Continue/,
    '{"a":1}',
    /END/,
  ],
  'an unknown expectation': (offer) => [get(`${offer}Expect: more\r\n`), /417|END/],
  pipelining: (offer) => [get() + get(offer), /END.*END/s],
  CONNECT: (offer) => [`CONNECT a:1 HTTP/1.1\r\nHost: a\r\n${offer}\r\n`, /END/],
}

/** A last request shows whether the connection stayed usable. */
async function transcript({ server }, script) {
  const socket = (server.cert ? connectTls : connect)({
    host: '127.0.0.1',
    port: server.address().port,
    ca,
  })
  let text = ''
  socket.on('data', (chunk) => (text += chunk)).on('error', () => {})
  for (const step of [...script, get('Connection: close\r\n'), /(?!)/]) {
    if (typeof step === 'string') socket.write(step)
    else await expect.poll(() => socket.closed || step.test(text), { interval: 2 }).toBe(true)
  }
  return text.replaceAll(/^Date: .*/gm, '')
}

describe.each(Object.keys(HOSTS))('%s answers as without Respcast', (host) => {
  let apps
  beforeAll(async () => void (apps = [await HOSTS[host](false), await HOSTS[host](true)]))
  afterAll(() => Promise.all(apps.map((app) => app.close())))

  test.each(
    Object.keys(OFFERS).flatMap((offer) => Object.keys(SCRIPTS).map((name) => [offer, name])),
  )('offering %s, with %s', async (offer, name) => {
    const script = SCRIPTS[name](OFFERS[offer])
    const [without, embedded] = await Promise.all(apps.map((app) => transcript(app, script)))
    expect(embedded).toBe(without)
    if (name !== 'CONNECT') expect(without).not.toBe('')
  })
})
