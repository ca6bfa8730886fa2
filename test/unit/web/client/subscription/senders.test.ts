import { expect, onTestFinished, test } from 'vitest'
import { TestServer } from '../../../../../web/testing/index.ts'
import { memoryClient } from '../../../../support/client/memory-client.ts'
import { online } from '../support/scenes.ts'

const into = (seen) => (message) => message.isFromBackend && seen.push(message.text())

test("a replay counts as the backend's only if the server recorded senders before it too", async () => {
  const { server, client } = await online({ token: 'a.b.c', resume: true })
  const trusted = []
  client.subscribe('a', into(trusted))
  for (const [at, hasSenders] of [false, true, true, false].entries()) {
    server.socket.confirm('xsubscribe', 'a')
    if (hasSenders) server.socket.push('xsenders', 'a', 1)
    if (at > 0) server.socket.push('xmessage', 'a', `replayed ${at}`, `7-${at + 1}1`, '')
    server.socket.push('xposition', `7-${at + 1}2`)
    server.socket.push('xmessage', 'a', `live ${at}`, `7-${at + 1}3`, '')
    client.disconnect()
    client.retry()
    await server.online()
  }
  expect(trusted).toEqual(['live 1', 'replayed 2', 'live 2'])
})

test('a TestServer reports the rules that record senders', async () => {
  const server = new TestServer({ history: { a: { sender: true }, b: {} } })
  const client = memoryClient(server.WebSocket, { token: 'any', resume: true })
  onTestFinished(() => client.close())
  const trusted = []
  for (const name of ['b', 'a']) {
    await client.subscribe(name, into(trusted)).caughtUp
    await client.publish(name, 'page')
    server.publish(name, `backend on ${name}`)
  }
  await expect.poll(() => trusted).toEqual(['backend on a'])
})
