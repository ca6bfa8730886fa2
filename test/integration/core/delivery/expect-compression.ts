import { expect, onTestFinished } from 'vitest'
import { jsonText } from '../../../support/wire/compression.ts'
import { connectWebSocket, type WebSocketOptions } from '../../../support/wire/resp-client.ts'

export const COMPRESSING = { 'ws-permessage-deflate': 'yes', history: 'room:*' }

/** Checks that each way to receive a message is compressed. The client's own commands are compressed too. */
export async function expectCompression(url: string, options: WebSocketOptions): Promise<void> {
  const client = await connectWebSocket(url, options)
  onTestFinished(() => client.destroy())
  const payload = jsonText(20_000)
  for (const [line, ...publish] of [
    ['SUBSCRIBE room:plain', 'PUBLISH', 'room:plain'],
    ['PSUBSCRIBE pattern*', 'PUBLISH', 'pattern1'],
    ['SSUBSCRIBE shard', 'SPUBLISH', 'shard'],
    ['XSUBSCRIBE STREAMS room:live $', 'PUBLISH', 'room:live'],
    ['XSUBSCRIBE STREAMS room:plain 0'],
    ['XRANGE room:live - +'],
    ['XREVRANGE room:live + -'],
    ['XREAD STREAMS room:live 0'],
  ] as const) {
    const before = client.wireBytes()
    client.sendText(line)
    if (publish.length > 0) client.command(...publish, payload)
    let text = ''
    await expect.poll(() => (text += client.takeAll()), { message: line }).toContain(payload)
    expect(client.wireBytes() - before, line).toBeLessThan(payload.length / 3)
  }
}
