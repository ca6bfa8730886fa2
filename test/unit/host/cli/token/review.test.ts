import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { effectiveChannels, reviewWarnings } from '../../../../../server/host/cli/token/review.ts'
import { folderWith } from '../../../../support/folder.ts'
import { commandHere } from '../../../../support/process.ts'
import { TestCore } from '../../../../support/core/test-core.ts'
import { SECRET, tokenFor } from '../../../../support/token/tokens.ts'

const token = (cwd: string, ...args: string[]) => commandHere(['token', ...args], cwd)

function configured(): string {
  return folderWith({
    secret: SECRET.toString(),
    'respcast.conf':
      'jwt-issuer i\njwt-audience a\njwt-secret-file secret\njwt-ceiling most\n' +
      'user most on +@all &news:*\nuser role:member off +subscribe &news:*\n',
  })
}

describe('The effective permissions of a token', () => {
  const REMOVES = 'the ceiling user jwt:42 removes'

  test.each([
    [{ subscribe: ['room:7', 'room:8:*'] }, '&room:*', ['room:7', 'room:8:*'], []],
    [{ subscribe: ['room:7', 'news'] }, '&news', ['news'], [`${REMOVES} room:7 (subscribe)`]],
    [{ channels: ['a'] }, '&b', [], [`${REMOVES} a (subscribe, publish)`]],
    [{ subscribe: ['a'] }, '&a -subscribe', [], [`${REMOVES} a (subscribe)`]],
    [{ subscribe: ['a'] }, '&a -@stream', ['a'], []],
    [{ subscribe: ['*'] }, '&a &b:*', ['a', 'b:*'], [`${REMOVES} part of * (subscribe)`]],
    [
      { subscribe: ['*:1'] },
      '&a &a:1 &b:*',
      ['a:1', '*:1 & b:*'],
      [`${REMOVES} part of *:1 (subscribe)`],
    ],
    [{ subscribe: ['a', 'b'], deny: ['b'] }, '&*', ['a'], []],
    [{ subscribe: [] }, '&*', [], ['the token allows no channels']],
    [{}, '&*', [], ['the token has no role and grants no channels']],
    [{ roles: ['membr'] }, '&*', [], ['the token has an unknown role: "membr"']],
  ])('%j under %s', async (grants, ceiling, subscribe, warnings) => {
    const server = new TestCore()
    server.setUser('jwt:42', `resetchannels ${ceiling}`)
    const review = await server.explainer.reviewToken(tokenFor(grants))
    if (review === undefined) throw new Error('the token was rejected')
    expect([effectiveChannels(review).subscribe, reviewWarnings(review)]).toEqual([
      subscribe,
      warnings,
    ])
  })

  test('come first in verify; mint and verify warn on standard error, and still succeed', async () => {
    const cwd = configured()
    const flags = ['--sub', '42', '--role', 'membr', '--channel', 'room:7', '--subscribe', 'news:a']
    const warnings = (action: string): string =>
      `respcast token ${action}: warning: the token has an unknown role: "membr"\n` +
      `respcast token ${action}: warning: the ceiling user most removes room:7 (subscribe, publish)\n`
    const minted = await token(cwd, 'mint', 'respcast.conf', ...flags)
    expect(minted).toMatchObject({ code: 0, errors: warnings('mint') })
    expect(minted.output).toMatch(/^[\w.-]+\n$/)
    const verified = await token(cwd, 'verify', minted.output.trim(), 'respcast.conf')
    expect(verified).toMatchObject({ code: 0, errors: warnings('verify') })
    expect(Object.entries(JSON.parse(verified.output) as object).slice(0, 2)).toEqual([
      ['accepted', true],
      ['effective', { subscribe: ['news:a'], publish: [], history: ['news:a'], presence: [] }],
    ])
  })
})

describe('Without a file, next to a respcast.conf', () => {
  const DEV = 'using the development profile, not ./respcast.conf'

  test('the token commands use it and say so', async () => {
    const cwd = configured()
    const minted = await token(cwd, 'mint', '--sub', '42', '--role', 'member')
    expect(minted).toMatchObject({
      code: 0,
      errors: 'respcast token mint: using ./respcast.conf\n',
    })
    for (const action of ['verify', 'explain']) {
      const errors = `respcast token ${action}: using ./respcast.conf\n`
      expect(await token(cwd, action, minted.output.trim())).toMatchObject({ code: 0, errors })
    }
    const swapped = await token(cwd, 'verify', 'respcast.conf', minted.output.trim())
    expect(swapped).toMatchObject({ code: 0, errors: '' })
    expect(existsSync(join(cwd, '.respcast'))).toBe(false)
  })

  test('tokens of the development profile keep working', async () => {
    const cwd = configured()
    // The first creates the development key, by which the second is recognized.
    for (const grant of [
      ['--role', 'demo'],
      ['--channel', 'a'],
    ]) {
      const minted = await token(cwd, 'mint', '--sub', '42', ...grant)
      const verified = await token(cwd, 'verify', minted.output.trim())
      expect([minted, verified]).toMatchObject([
        { code: 0, errors: expect.stringContaining(DEV) },
        { code: 0, errors: expect.stringContaining(DEV) },
      ])
    }
  })

  test('flags that configure an issuer replace it', async () => {
    const flags = ['--jwt-issuer', 'x', '--jwt-audience', 'a', '--jwt-secret-file', 'secret']
    const { code, errors } = await token(configured(), 'verify', 'a.b.c', ...flags)
    expect(code).toBe(1)
    expect(errors).toContain('using the directives in flags and environment, not ./respcast.conf')
  })
})
