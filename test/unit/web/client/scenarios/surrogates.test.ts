import { expect, test } from 'vitest'
import { publishStream, readStream } from '../../../../../web/ai/stream/index.ts'
import { streamBed } from '../../../../support/client/streams.ts'

const USES: Record<string, (bed: ReturnType<typeof streamBed>, text: string) => unknown> = {
  'a payload': ({ client }, text) => client.publish('a', text),
  'a payload with retry': ({ client }, text) => client.publish('a', text, { retry: true }),
  publish: ({ client }, text) => client.publish(text, 'a'),
  spublish: ({ client }, text) => client.spublish(text, 'a'),
  subscribe: ({ client }, text) => client.subscribe(text),
  psubscribe: ({ client }, text) => client.psubscribe(text),
  history: ({ client }, text) => client.history(text),
  call: ({ client }, text) => client.call('PING', text),
  presence: ({ client }, text) => client.presence(text),
  setState: async ({ client }, text) => {
    await client.subscribe('a').ready
    await client.presence('a').setState(text)
  },
  publishStream: async ({ server }, text) => {
    const target = { position: server.position, publish: () => 0 }
    await (
      await publishStream(target, text, [])
    ).done
  },
  readStream: ({ client }, channel) => readStream(client, { channel, position: '1-0' }).cancel(),
  'a payload of the test server': ({ server }, text) => server.publish('a', text),
  'a channel of the test server': ({ server }, text) => server.spublish(text, 'a'),
}

test.each(Object.entries(USES))(
  '%s takes a surrogate pair, but not half of one',
  async (_, use) => {
    const bed = streamBed({ presence: ['*'] })
    await bed.client.connect()
    for (const half of ['\ud83d', '\ude00'])
      await expect(async () => use(bed, `answer:${half}`)).rejects.toThrow('lone surrogate')
    expect(bed.server.published).toEqual([])
    await use(bed, 'answer:😀')
  },
)
