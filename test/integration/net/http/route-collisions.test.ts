import { describe, expect, onTestFinished, test } from 'vitest'
import { checkConfiguration } from '../../../../server/host/cli/check.ts'
import { valueWarnings } from '../../../../server/foundation/config/warnings/value-warnings.ts'
import { folderWith } from '../../../support/folder.ts'
import { startServer } from '../../../support/server.ts'
import { argvOf, settingsOf, type Directives } from '../../../support/core/settings.ts'

const RULES = { history: 'room:*', presence: 'room:*' }

const checked = (directives: Directives) =>
  checkConfiguration(argvOf({ ...RULES, dir: folderWith(), ...directives }))

async function start(directives: Directives): Promise<void> {
  const server = await startServer({ directives: { ...RULES, ...directives } })
  onTestFinished(() => server.stop())
}

describe.each<[Directives, string]>([
  [
    { 'http-history-path': '/events' },
    'http-events-path /events (default): both serve GET /events',
  ],
  [{ 'ws-path': '/history' }, 'http-history-path /history (default): both serve GET /history'],
  [{ 'ws-path': '/history/*' }, 'http-history-path /history (default)'],
  [{ 'http-events-path': '/ws' }, 'ws-path /ws (default)'],
  [{ 'http-events-path': '/publish' }, 'http-publish-path /publish (default): both serve OPTIONS'],
  [{ 'http-presence-path': '/publish' }, 'http-publish-path /publish (default): both serve POST'],
  [
    { 'http-history-path': '/a', 'http-presence-path': '/a' },
    'http-presence-path /a (command line)',
  ],
  [{ 'http-events-path': '/openapi.json' }, 'the OpenAPI document'],
  [{ 'http-history-path': '/client' }, 'the client library'],
  [{ 'ws-path': '/*', 'http-playground': 'yes' }, 'the playground'],
  [{ 'ws-path': '/*' }, 'the console'],
  ...['/livez', '/readyz', '/metrics', '/console.json'].map((path): [Directives, string] => [
    { 'ws-path': path },
    `${path} of the admin listener`,
  ]),
])('%j', (directives, other) => {
  const [name, path] = Object.entries(directives)[0] as [string, string]
  const message = `command line: ${name} ${path}: collides with ${other}`

  test('fails --check, which names both routes', () =>
    expect(checked(directives)).rejects.toThrow(message))

  test('fails a start in the same words', () => expect(start(directives)).rejects.toThrow(message))
})

test('a wildcard within ws-path fails --check', () =>
  expect(checked({ 'ws-path': '/*/ws' })).rejects.toThrow('* is allowed only at the end'))

test.each<[Directives, string]>([
  [
    { 'ws-path': '/history/ws' },
    'http-history-path /history (default): both match GET /history/ws',
  ],
  [{ 'http-presence-path': '/publish/state' }, 'http-publish-path /publish (default)'],
  [
    { 'http-history-path': '/a', 'http-events-path': '/a/b' },
    'http-history-path /a (command line)',
  ],
  [{ 'http-events-path': '/client/client.js' }, 'the client library'],
  [{ 'http-history-path': '/assets', 'http-playground': 'yes' }, 'the playground'],
  [{ 'ws-path': '/' }, 'the console'],
])('%j starts with a warning', async (directives, other) => {
  expect(valueWarnings(settingsOf({ ...RULES, ...directives }))).toMatchObject([
    { text: expect.stringContaining(`overlaps with ${other}`) },
  ])
  await start(directives)
})

test.each<Directives>([
  { 'ws-path': '/publish' },
  { 'ws-path': '/client/ws' },
  { 'ws-path': '/events', 'http-events-path': '' },
  { 'ws-path': '/history', history: [] },
  { 'http-events-path': '/presence' },
  { 'http-events-path': '/metrics' },
  { 'http-publish-path': '/client' },
])('%j starts without a warning', async (directives) => {
  expect(valueWarnings(settingsOf({ ...RULES, ...directives }))).toEqual([])
  await checked(directives)
  await start(directives)
})

test.each<Directives>([
  { 'ws-path': '/metrics', 'admin-port': '0' },
  { 'ws-path': '/events', 'http-port': '0' },
])('%j passes --check, because that listener is off', async (directives) => {
  await expect(checked(directives)).resolves.toBeDefined()
})
