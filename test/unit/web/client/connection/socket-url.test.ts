import { expect, test } from 'vitest'
import { socketUrl } from '../../../../../web/client/connection/socket-url.ts'

test.each([
  ['http://127.0.0.1:8080', 'ws://127.0.0.1:8080/ws'],
  ['https://a.test/', 'wss://a.test/ws'],
  ['https://a.test/push/?v=1', 'wss://a.test/push/ws?v=1'],
  ['https://a.test/ws', 'wss://a.test/ws'],
  ['http://ws', 'ws://ws/ws'],
  ['http://a.test, http://b.test', 'ws://a.test/ws'],
  ['wss://a.test', 'wss://a.test/ws'],
  ['wss://a.test/socket', 'wss://a.test/socket'],
  ['/socket', '/socket'],
  ['/', '/ws'],
])('%s connects to %s', (url, expected) => {
  expect(socketUrl(url)).toBe(expected)
})
