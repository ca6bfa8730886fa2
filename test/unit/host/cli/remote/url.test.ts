import { afterEach, expect, test, vi } from 'vitest'
import { readArguments } from '../../../../../server/host/cli/remote/arguments.ts'
import { findSyntax, type Syntax } from '../../../../../server/host/cli/remote/syntax.ts'
import { findRemote } from '../../../../../server/host/cli/remote/url.ts'
import { folderWith } from '../../../../support/folder.ts'

const FAR = 'https://push.example'

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

function find(url: string, arg = '', conf = '') {
  vi.stubEnv('RESPCAST_URL', url)
  vi.spyOn(process, 'cwd').mockReturnValue(folderWith(conf ? { 'respcast.conf': conf } : {}))
  const args = arg.split(' ').filter(Boolean)
  return findRemote(readArguments(findSyntax('audit') as Syntax, args, () => true))
}

test.each([
  ['', '', ''],
  [FAR, 'a.conf', ''],
  [FAR, '--port=1', ''],
  [FAR, '--tls-port=1', ''],
  [FAR, '--bind=::1', ''],
  ['http://127.0.0.1:8080\r', '', ''],
  ['ws://localhost:8080/ws', '', ''],
  ['http://[::1]:8081', '', ''],
  ['http://127.0.0.1:9000', '', 'http-port 9000'],
  ['redis://backend:pw@127.0.0.1:6380', '', ''],
])('RESPCAST_URL=%j with %j and the configuration %j uses RESP', (url, arg, conf) => {
  expect(find(url, arg, conf)).toBeUndefined()
})

test.each([
  [`${FAR}:8080`, ''],
  [FAR, 'not a directive'],
  ['http://127.0.0.1:9000', ''],
  ['http://127.0.0.1:8080/admin', ''],
  ['http://127.0.0.1:8080', 'http-port 9000'],
  ['http://127.0.0.1:8080', 'port 0'],
])('RESPCAST_URL=%s with the configuration %j uses HTTP', (url, conf) => {
  expect(find(url, '', conf)?.urls).toEqual([url])
})

test.each([
  ['http://127.0.0.1:8080/', 'ws://127.0.0.1:8080/ws', false],
  ['http://admin', 'ws://admin/ws', false],
  [`${FAR}/admin/`, 'wss://push.example/admin/ws', true],
  ['wss://push.example/live', 'wss://push.example/live', false],
])('--url %s has its WebSocket at %s', (url, webSocketUrl, isAdmin) => {
  expect(find(FAR, `--url=${url}`)).toMatchObject({ webSocketUrl, isAdmin })
})

test.each([
  ['', `--url=${FAR} a.conf`, '--url cannot be combined with a configuration file'],
  ['', `--url=${FAR} --port=1`, '--url cannot be combined with --port'],
  [FAR, '--requirepass=secret', 'RESPCAST_URL cannot be combined with --requirepass'],
  [FAR, '--url=', '--url must be a URL'],
  ['', '--url=https://a:secret@push.example', '--url must be a URL'],
  ['redis://a:secret@push.example', '', 'RESPCAST_URL must be a URL'],
])('RESPCAST_URL=%j with %j is rejected', (url, arg, message) => {
  expect(() => find(url, arg)).toThrow(new RegExp(`^${message}(?!.*secret)`))
})
