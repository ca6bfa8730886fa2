import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { BEARER } from '../../support/application/host-application.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()
const run = promisify(execFile)

test('curl --http2 publishes twice on one connection', async () => {
  const server = await open.server()
  const url = `${server.url}/publish`
  const { stdout } = await run('curl', [
    ...['--http2', '--silent', '--noproxy', '*', '-H', `Authorization: ${BEARER.authorization}`],
    ...['-d', '{"channel":"a","payload":"x"}', '-w', ' %{num_connects}\n', url, url],
  ])
  expect(stdout).toBe('{"results":[{"receivers":0}]} 1\n{"results":[{"receivers":0}]} 0\n')
})

test("Java's HttpClient subscribes and publishes", { timeout: 60_000 }, async () => {
  const server = await open.server()
  const source = join(import.meta.dirname, 'DefaultClient.java')
  const token = await server.mint('42', { channels: ['a'] })
  const { stdout } = await run('java', ['-XX:TieredStopAtLevel=1', source, server.url, token])
  expect(stdout.trim().split('\n')).toEqual([
    '{"receivers":1}',
    '{"receivers":1}',
    'data: {"channel":"a","payload":"one"}',
    'data: {"channel":"a","payload":"two"}',
  ])
})
