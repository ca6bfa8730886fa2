import { expect, test } from 'vitest'
import { identicalBytes } from '../../../support/wire/identical-bytes.ts'

test('every subscriber has the very bytes that were published, over RESP2, RESP3, WebSocket and compressed WebSocket', async () => {
  expect(await identicalBytes(3_000, 5)).toEqual([])
})
