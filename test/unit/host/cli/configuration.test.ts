import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { readConfig } from '../../../../server/host/cli/configuration.ts'
import { valueWarnings } from '../../../../server/foundation/config/warnings/value-warnings.ts'
import { folderWith } from '../../../support/folder.ts'

/** Reads a command line in a folder of its own. */
function read(...argv: readonly string[]): ReturnType<typeof readConfig> & { cwd: string } {
  const cwd = folderWith({ 'a.conf': 'port 7000\nupstream redis://10.0.0.1\n' })
  const spy = vi.spyOn(process, 'cwd').mockReturnValue(cwd)
  try {
    return { ...readConfig(argv), cwd }
  } finally {
    spy.mockRestore()
  }
}

test('without anything the development profile holds', () => {
  const { config, dev, cwd } = read()
  expect(dev).toBeDefined()
  expect(config.path('dir')).toBe(join(cwd, '.respcast'))
})

test.each([[[]], [['--history', '* count 5', '--presence', '*']], [['--history', 'room:*']]])(
  'the development profile adds no warning to %j',
  (argv) => expect(valueWarnings(read(...argv).config)).toEqual([]),
)

test('with nothing but an upstream the development profile holds, before that upstream', () => {
  const { config, dev, cwd } = read(
    '--upstream',
    'redis://127.0.0.1:6379',
    '--upstream-linger',
    '3',
  )
  expect(dev).toBeDefined()
  expect(config.text('upstream')).toBe('redis://127.0.0.1:6379')
  expect(config.seconds('upstream-linger')).toBe(3)
  expect(config.path('dir')).toBe(join(cwd, '.respcast'))
  expect(config.lines('user').map(([name]) => name)).toEqual(['admin', 'role:demo'])
})

test('with flags that do not say who may come in the development profile holds, and they count', () => {
  const { config, dev } = read('--port', '7000', '--drain-seconds', '9')
  expect(dev).toBeDefined()
  expect(config.integer('port')).toBe(7000)
  expect(config.seconds('drain-seconds')).toBe(9)
})

test.each([
  [['--upstream', 'redis://127.0.0.1', '--port', '7000', '--dir', '.']],
  [['--port', '7000', '--bind', '*', '--upstream', 'redis://127.0.0.1']],
  [['a.conf']],
])('with %j it does not', (argv) => {
  const { config, dev } = read(...argv)
  expect(dev).toBeUndefined()
  expect(config.integer('port')).toBe(7000)
  expect(config.text('upstream')).toMatch(/^redis:/)
  expect(config.lines('user')).toEqual([])
})

test('a standalone development server keeps the history of all channels, after the rules that were given', () => {
  const all = ['*', 'sender', 'yes']
  expect(read().config.lines('history')).toEqual([all])
  const { config, dev } = read('--history', 'ticker:*', 'count', '1')
  expect(dev).toBeDefined()
  expect(config.lines('history')).toEqual([['ticker:*', 'count', '1'], all])
})

test('the development profile adds no history rule with an upstream, or beyond the limit of rules', () => {
  expect(read('--upstream', 'redis://127.0.0.1').config.lines('history')).toEqual([])
  const flags = Array.from({ length: 32 }, (_, at) => ['--history', `room:${at}`]).flat()
  expect(read(...flags).config.lines('history')).toHaveLength(32)
})

test('a standalone development server tracks presence in all channels, and its role may use it', () => {
  const { config } = read('--notify-events', 'members')
  expect(config.lines('presence')).toEqual([['*']])
  expect(config.lines('user').find(([name]) => name === 'role:demo')).toContain('+presence')
})

test('the development profile adds no presence rule with an upstream, or beyond the limit of rules', () => {
  expect(read('--upstream', 'redis://127.0.0.1').config.lines('presence')).toEqual([])
  const flags = Array.from({ length: 32 }, (_, at) => ['--presence', `room:${at}`]).flat()
  expect(read(...flags).config.lines('presence')).toHaveLength(32)
})

test('a client certificate for the upstream closes the default user of the development profile', () => {
  const files = ['--upstream-tls-cert-file', 'cert.pem', '--upstream-tls-key-file', 'key.pem']
  const { config } = read('--upstream', 'rediss://127.0.0.1', ...files)
  const rules = config.lines('user').find(([name]) => name === 'default')
  expect(rules?.join(' ')).toMatch(/^default on #[\da-f]{64} ~/)
  expect(config.list('upstream-local-users')).toEqual(['default', 'admin'])
})
