import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { TestClient, TestCore } from './test-core.ts'

/** Runs a command as the default user over RESP3, and parses its reply. Arguments are sent as UTF-8. */
export async function replyOf(core: TestCore, ...words: readonly string[]): Promise<RespValue> {
  const client = core.connect({ protocol: 3 })
  const reader = new RespReader()
  const text = await client.sendAndWait(...words.map((word) => Buffer.from(word)))
  reader.push(Buffer.from(text, 'latin1'))
  return reader.next() ?? null
}

/** Tries to log in with a token on a new connection. */
export async function tryToken(core: TestCore, token: string): Promise<TestClient> {
  const client = core.connect()
  await client.sendAndWait('AUTH', 'jwt', token)
  return client
}
