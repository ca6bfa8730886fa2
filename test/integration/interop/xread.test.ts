import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import { test } from 'vitest'
import { expectResumingWorker, type Entry } from '../../support/interop/xread-worker.ts'

const textOf = (error: Error): string => error.message

test.each([2, 3] as const)('node-redis resumes with xRead in RESP%i', (RESP) =>
  expectResumingWorker(async (port, id, BLOCK) => {
    const client = await createClient({ RESP, socket: { host: '127.0.0.1', port } }).connect()
    const read = async () => {
      const streams = await client.xRead({ key: 'room:1', id }, { COUNT: 2, BLOCK })
      return (
        streams &&
        streams.flatMap(({ name, messages }) =>
          messages.map(({ id: position, message }): Entry => [name, position, message['payload']]),
        )
      )
    }
    return read()
      .catch(textOf)
      .finally(() => client.destroy())
  }),
)

test.each([2, 3] as const)('ioredis resumes with xread in RESP%i', (protocol) =>
  expectResumingWorker(async (port, id, blockMs) => {
    const client = new Redis({ host: '127.0.0.1', port, protocol })
    const read = async () => {
      const streams = await client.xread('COUNT', 2, 'BLOCK', blockMs, 'STREAMS', 'room:1', id)
      return (
        streams &&
        streams.flatMap(([name, entries]) =>
          entries.map(([position, [, payload = '']]): Entry => [name, position, payload]),
        )
      )
    }
    return read()
      .catch(textOf)
      .finally(() => client.disconnect())
  }),
)
