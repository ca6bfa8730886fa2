import { expect, test } from 'vitest'
import { HttpClient } from '../../../support/wire/http-client.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test('A batch is decoded by its charset, and a single payload stays bytes', async () => {
  const server = await open.server()
  const authorization = `Bearer ${await server.mint('42', { channels: ['a'] })}`
  const http = new HttpClient(server.httpPort, { authorization })
  open.onEnd(() => http.close())
  const subscriber = await open.tcp(server, 3)
  await subscriber.subscribe('a')
  const assertReceived = async (payload: Buffer): Promise<void> => {
    await subscriber.takeExactly(`>3\r\n$7\r\nmessage\r\n$1\r\na\r\n$${payload.length}\r\n`)
    expect(await subscriber.take(payload.length)).toEqual(payload)
    await subscriber.takeExactly('\r\n')
  }
  const json = '{"channel":"a","payload":"Grüße"}'
  const latin1 = Buffer.from(json, 'latin1')
  const declared = { 'content-type': 'application/json; charset="ISO-8859-1"' }

  expect(await http.post('/publish', latin1)).toMatchObject({
    status: 400,
    text: expect.stringContaining('not valid UTF-8'),
  })
  await http.post('/publish', latin1, declared)
  await assertReceived(Buffer.from('Grüße'))
  await http.post('/publish', Buffer.from(`\ufeff${json}`, 'utf16le'))
  await assertReceived(Buffer.from('Grüße'))
  await http.post('/publish/a', latin1, declared)
  await assertReceived(latin1)
})

test.each(['channel', 'payload'])(
  'A lone surrogate in a %s rejects the whole batch',
  async (field) => {
    const server = await open.server()
    const authorization = `Bearer ${await server.mint('42', { channels: ['*'] })}`
    const http = new HttpClient(server.httpPort, { authorization })
    open.onEnd(() => http.close())
    const valid = { channel: 'a', payload: '😀\ufffd' }
    for (const text of ['\ud83d', '\ude00', 'a\ude00\ud83db']) {
      expect(
        await http.post('/publish', JSON.stringify([valid, { ...valid, [field]: text }])),
      ).toMatchObject({
        status: 400,
        text: expect.stringContaining(`message 1: ${field} contains a lone surrogate`),
      })
    }
    await http.post('/publish', String.raw`{"channel":"a","payload":"\ud83d\ude00"}`)
    expect(server.core.counters.messagesPublished).toBe(1)
  },
)
