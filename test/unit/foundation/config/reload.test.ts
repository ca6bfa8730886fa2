import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { reloadConfiguration } from '../../../../server/host/cli/configuration.ts'
import { DIRECTIVES } from '../../../../server/foundation/config/directives.ts'
import { loadConfig } from '../../../../server/foundation/config/load.ts'
import { Config } from '../../../../server/foundation/config/store.ts'
import type { Logger } from '../../../../server/foundation/base/log.ts'
import { folderWith } from '../../../support/folder.ts'

/** A configuration over a file that a test replaces. */
function reloadable(text: string, argv: readonly string[] = []) {
  const cwd = folderWith({ 'respcast.conf': text })
  const input = { argv: ['respcast.conf', ...argv], env: {}, cwd }
  const config = new Config(loadConfig(input))
  const reload = (next: string) => {
    writeFileSync(join(cwd, 'respcast.conf'), next, 'latin1')
    return config.reload(loadConfig(input))
  }
  return { config, reload, cwd }
}

describe('a configuration that is read again', () => {
  test('changes what is live, and names what waits for the next start', () => {
    const { config, reload } = reloadable('timeout 5\nport 7000\njwt-leeway 3\n')
    expect(reload('timeout 6\nport 7001\n')).toMatchObject({
      changed: expect.arrayContaining(['timeout', 'jwt-leeway']) as unknown,
      atNextStart: ['port'],
    })
    expect(config.seconds('timeout')).toBe(6)
    expect(config.seconds('jwt-leeway'), 'what is gone from the file is the default again').toBe(5)
    expect(config.integer('port')).toBe(7000)
  })

  test('leaves what stands on the command line, which wins as at start', () => {
    const { config, reload } = reloadable('timeout 5\n', ['--timeout', '9'])
    reload('timeout 6\n')
    expect(config.seconds('timeout')).toBe(9)
  })

  test('takes secrets, which CONFIG SET does not', () => {
    const { config, reload } = reloadable(`jwt-secret ${'a'.repeat(32)}\n`)
    const next = 'b'.repeat(32)
    expect(reload(`jwt-secret ${next}\nissuer x secret ${next}\n`)).toMatchObject({
      changed: ['jwt-secret', 'issuer'],
    })
    expect(config.text('jwt-secret')).toBe(next)
    expect(config.lines('issuer')).toEqual([['x', 'secret', next]])
  })

  test('says that a file is to be read again, though its name is the same', () => {
    const { reload } = reloadable('jwt-secret-file key\n')
    expect(reload('jwt-secret-file key\n')).toEqual({
      changed: ['jwt-secret-file'],
      atNextStart: [],
      pipes: [],
      kept: [],
      reverted: [],
    })
  })

  test('is refused as a whole by a validator, and nothing has changed', () => {
    const { config, reload } = reloadable('timeout 5\n')
    config.addValidator(['maxclients'], (settings) =>
      settings.integer('maxclients') < 10 ? 'too few' : undefined,
    )
    expect(reload('timeout 6\nmaxclients 9\n')).toBe('maxclients: too few')
    expect([config.seconds('timeout'), config.integer('maxclients')]).toEqual([5, 10_000])
  })

  test('is rolled back where somebody cannot put it in force, and nobody who follows hears of it', () => {
    const { config, reload } = reloadable('timeout 5\n')
    const followed: string[] = []
    config.onChange(['tcp-keepalive'], () => 'no')
    config.afterChange(['timeout'], () => followed.push('timeout'))
    expect(reload('timeout 6\ntcp-keepalive 7\n')).toBe('tcp-keepalive: no')
    expect(config.seconds('timeout')).toBe(5)
    expect(reload('timeout 6\n')).toMatchObject({ changed: ['timeout'] })
    expect(followed).toEqual(['timeout'])
  })
})

describe('what follows a change', () => {
  test('is called once everybody has accepted it, with the new values', () => {
    const { config } = reloadable('timeout 5\n')
    const seen: (string | number)[] = []
    config.afterChange(['timeout'], (settings) => seen.push('after', settings.seconds('timeout')))
    config.onChange(['timeout'], () => void seen.push('applied'))
    expect(config.set([['timeout', '8']])).toBeUndefined()
    expect(seen).toEqual(['applied', 'after', 8])
  })

  test('is not called for other directives', () => {
    const { config } = reloadable('')
    let calls = 0
    config.afterChange(['timeout'], () => calls++)
    config.set([['tcp-keepalive', '7']])
    expect(calls).toBe(0)
  })
})

describe('SIGHUP', () => {
  function recording(): { log: Logger; lines: unknown[][] } {
    const lines: unknown[][] = []
    const at = (level: string) => (fields: unknown, text?: string) => {
      lines.push(text === undefined ? [level, fields] : [level, fields, text])
    }
    const log = { info: at('info'), warn: at('warn'), error: at('error') } as unknown as Logger
    return { log, lines }
  }

  test('logs what it changed, and what waits', () => {
    const { config, cwd } = reloadable('timeout 5\n')
    const { log, lines } = recording()
    writeFileSync(join(cwd, 'respcast.conf'), 'timeout 6\nport 1\n')
    reloadConfiguration(config, log)
    expect(lines).toEqual([
      ['info', { changed: ['timeout'] }, 'configuration reloaded'],
      ['warn', { directives: ['port'] }, 'some changed directives require a restart'],
    ])
  })

  test('logs why a file is not used, and changes nothing', () => {
    const { config, cwd } = reloadable('timeout 5\n')
    const { log, lines } = recording()
    writeFileSync(join(cwd, 'respcast.conf'), 'timeout 6\ntimeout abc\n')
    reloadConfiguration(config, log)
    expect(config.seconds('timeout')).toBe(5)
    expect(lines).toEqual([
      [
        'error',
        { reason: expect.stringContaining('respcast.conf:2: timeout abc') as unknown },
        'configuration reload failed: no changes were applied',
      ],
    ])
  })

  test('rereads only the named files if there is no configuration file', () => {
    const config = new Config(
      loadConfig({ argv: ['--jwt-secret-file', 'key'], env: {}, cwd: folderWith() }),
    )
    config.set([['timeout', '6']])
    const { log, lines } = recording()
    reloadConfiguration(config, log)
    expect(lines).toEqual([['info', { changed: ['jwt-secret-file'] }, 'configuration reloaded']])
    expect(config.seconds('timeout')).toBe(6)
  })

  test('rereads a file that a flag includes', () => {
    const cwd = folderWith({ more: 'requirepass old' })
    const config = new Config(loadConfig({ argv: ['--include', 'more'], env: {}, cwd }))
    writeFileSync(join(cwd, 'more'), 'requirepass new')
    config.reload()
    expect(config.text('requirepass')).toBe('new')
  })

  test('names a file that can be read only once', { tags: 'posix' }, () => {
    const { log, lines } = recording()
    reloadConfiguration(reloadable('tls-key-file /dev/null').config, log)
    expect(lines).toEqual([
      ['info', { changed: [] }, 'configuration reloaded'],
      ['warn', { directives: ['tls-key-file'] }, expect.stringContaining('require a restart')],
    ])
  })
})

describe('a reload after CONFIG SET', () => {
  const credentials = DIRECTIVES.filter(
    ({ name, effect, secret, file, reloaded }) =>
      effect === 'live' &&
      !secret &&
      ((file && reloaded) || /^requirepass$|-until$|jwks-url$/.test(name)),
  )

  test.each(credentials)('keeps $name until its line changes', ({ name }) => {
    const { config, reload } = reloadable(`${name} 1`)
    config.set([
      [name, '2'],
      ['maxclients', '77'],
    ])
    expect(reload(`${name} 1`)).toMatchObject({ kept: [name], reverted: ['maxclients'] })
    expect(reload(`${name} 1\ntimeout 1`)).toMatchObject({ kept: [name], reverted: [] })
    expect([Number(config.value(name)), config.integer('maxclients')]).toEqual([2, 10_000])
    expect(reload(`${name} 3`)).toMatchObject({ kept: [], reverted: [] })
    expect(Number(config.value(name))).toBe(3)
  })

  test('keeps another kind of key with its algorithms, until the file names a new key', () => {
    const { config, reload } = reloadable('jwt-secret-file old')
    const pairs = Object.entries({
      'jwt-secret-file': '',
      'jwt-public-key-file': 'pem',
      'jwt-algorithms': 'ES256',
    })
    const values = () => config.get(pairs.map(([name]) => name)).map(([, value]) => value)
    config.set(pairs)
    reload('jwt-secret-file old\njwt-leeway 9')
    expect(values()).toEqual(['', 'pem', 'ES256'])
    reload('jwt-secret new')
    expect([...values(), config.text('jwt-secret')]).toEqual(['', '', '', 'new'])
  })

  test('merges named issuers by property, and drops one that the file removes', () => {
    const file = (b: string) => `issuer a issuer a\nissuer a secret old\nissuer b secret-file ${b}`
    const { config, reload } = reloadable(file('1'))
    config.set([
      [
        'issuer',
        'a issuer a\na secret-file new\na previous-secret-file p\nb secret-file 1\nb leeway 9',
      ],
    ])
    expect(reload(file('2'))).toMatchObject({ reverted: ['issuer b leeway'] })
    expect(config.lines('issuer').map((line) => line.join(' '))).toEqual([
      'a issuer a',
      'b secret-file 2',
      'a secret-file new',
      'a previous-secret-file p',
    ])
    reload('')
    expect(config.lines('issuer')).toEqual([])
  })

  test('does not bring back a removed issuer', () => {
    const file = 'issuer a issuer a\nissuer a secret leaked'
    const { config, reload } = reloadable(file)
    config.set([['issuer', '']])
    reload(file)
    expect(config.lines('issuer')).toEqual([])
  })
})
