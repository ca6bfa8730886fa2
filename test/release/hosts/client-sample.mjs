// Runs in an application's test runner, with and without jsdom.
import { connect } from 'respcast/client'
import { useChannel } from 'respcast/react'
import { publishStream, readStream } from 'respcast/stream'
import { channel } from 'respcast/svelte'
import { TestServer } from 'respcast/testing'
import { expect, test } from 'vitest'

test('the client publishes, follows and streams', async () => {
  const server = new TestServer({ history: { '*': {} }, presence: ['*'] })
  const lines = []
  const client = connect('ws://test/ws', {
    token: 'any',
    WebSocket: server.WebSocket,
    debug: (line) => lines.push(line),
  })
  try {
    const seen = []
    server.publish('café', 'kept')
    await client.subscribe('café', (message) => void seen.push(message.text()), {
      from: { last: 1 },
    }).ready
    server.publish('café', Buffer.from('bytes'))
    server.onPublish('café', () => ({ payload: Buffer.from('é') }))
    await client.publish('café', Buffer.from('e'))
    const answer = await publishStream(client, 'answer', ['text'])
    for await (const chunk of readStream(client, answer)) seen.push(chunk)
    await answer.done
    expect(seen).toEqual(['kept', 'bytes', 'é', 'text'])
    expect(lines.join()).toContain('PUBLISH')
    expect([typeof useChannel, typeof channel]).toEqual(['function', 'function'])
  } finally {
    client.close()
  }
})
