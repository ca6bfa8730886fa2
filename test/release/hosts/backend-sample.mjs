// Runs in an application's test runner. Jest gives it globals of another realm than those of Node.js' own modules.
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { fastify } from 'fastify'
import { respcast } from 'respcast'
import { BackendError, createBackend } from 'respcast/backend'
import { connect } from 'respcast/client'
import { expect, test } from 'vitest'
import { WebSocket } from 'ws'

test('the plugin, the backend library and the client work together', async () => {
  const [secret, password] = [1, 2].map(() => randomBytes(32).toString('hex'))
  const app = fastify()
  await app.register(respcast, {
    testing: true,
    directives: {
      'jwt-issuer': 'i',
      'jwt-audience': 'a',
      'jwt-secret': secret,
      'http-api': true,
      user: `backend on >${password} ~* &* +@all`,
    },
  })
  app.respcast.onPublish('news', () => ({ payload: new TextEncoder().encode('checked') }))
  const url = await app.listen({ port: 0, host: '127.0.0.1' })
  const backend = createBackend({ url, password, jwt: { issuer: 'i', audience: 'a', secret } })
  const token = await backend.token('42', { channels: ['news'] })
  const client = connect(`${url.replace('http', 'ws')}/ws`, { token, WebSocket })
  try {
    const seen = []
    await client.subscribe('news', (message) => void seen.push(message.text())).ready
    await backend.publish('news', Buffer.from('é'))
    await client.publish('news', 'unchecked')
    await client.subscribe('other', () => {}).ready.catch(() => {})
    expect(seen).toEqual(['é', 'checked'])
    expect(await backend.ban(42)).toMatchObject({ sessions: 1 })
    await expect(app.respcast.ban('')).rejects.toBeInstanceOf(BackendError)
  } finally {
    client.close()
    await app.close()
  }
})

test('the backend library signs with a private key', async () => {
  const privateKey = generateKeyPairSync('ed25519').privateKey.export({
    type: 'pkcs8',
    format: 'pem',
  })
  const backend = createBackend({ env: {}, jwt: { privateKey, algorithm: 'EdDSA' } })
  expect(await backend.token('42')).toMatch(/^ey/)
})
