import { describe, expect, test } from 'vitest'
import { openingsOf, thisMachine } from '../../../../server/host/cli/openings.ts'
import { ArgumentList } from '../../../../server/core/resp/request.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { CATALOG, tokenFor } from '../../../support/token/tokens.ts'

describe('--check and the log at startup', () => {
  test.each<[Directives, string, string]>([
    [
      { 'jwt-algorithms': 'HS384' },
      'jwt-algorithms',
      'HS384 requires a secret of at least 48 bytes',
    ],
    [
      { 'jwt-algorithms': 'HS256 HS512' },
      'jwt-algorithms',
      'HS512 requires a secret of at least 64 bytes',
    ],
    [{ 'jwt-default-roles': 'absent' }, 'jwt-default-roles', 'role:absent does not exist'],
    [
      { user: [['role:r', '+subscribe', '&from:{iss}']] },
      'jwt-issuer',
      '&from:{iss} of role:r is omitted',
    ],
    [{ 'jwt-max-token-size': '64kb' }, 'ws-max-payload', 'at least 65792'],
  ])('warn about %j', async (directives, directive, text) => {
    const { log, lines } = recordedLog()
    const core = new TestCore(directives, log)
    await core.start({ readOnly: true })
    await core.stop()
    expect(openingsOf(core, thisMachine())).toContainEqual({
      directive,
      text: expect.stringContaining(text),
    })
    expect(lines).toContainEqual(
      expect.objectContaining({ directive, msg: expect.stringContaining(text) }),
    )
  })

  test('accept a secret that is as long as the hash', () => {
    const core = new TestCore({ 'jwt-algorithms': 'HS512' }, undefined, {
      RESPCAST_CONF_JWT_SECRET: 'x'.repeat(64),
    })
    expect(openingsOf(core, thisMachine()).map(({ directive }) => directive)).not.toContain(
      'jwt-algorithms',
    )
  })
})

describe('a rule that a token cannot fill', () => {
  test.each([
    ['user:{sub}', { sub: 'f:1:ann' }, 'placeholder-separators'],
    ['from:{iss}', {}, 'placeholder-separators'],
    ['org:{claim.org}', {}, 'lacks the claim'],
    ['org:{claim.org}', { org: ['a'] }, 'An array needs'],
    ['org:{claim.org[]}', { org: ['a', 'b c'] }, 'without whitespace'],
    ['org:{claim.org}', { org: 'x'.repeat(256) }, 'longer than 256 bytes'],
  ])('is logged once and explained: %s (case %#)', async (pattern, claims, cause) => {
    const { log, lines } = recordedLog()
    const core = new TestCore({}, log)
    core.setUser('role:r', `+subscribe &${pattern}`)
    const token = tokenFor({ roles: ['r'] }, claims)
    for (const client of [core.connect(), core.connect()])
      expect(await client.sendAndWait('AUTH', 'jwt', token)).toBe('+OK\r\n')
    const { fix } = await core.explainer.explainToken(token)
    expect(fix).toContain(`&${pattern} of role:r is omitted`)
    expect(fix).toContain(cause)
    expect(lines.filter(({ level }) => level === 'warn').map(({ detail }) => detail)).toEqual([fix])
  })

  test('is the fix for a channel that it would have allowed, and for no other', async () => {
    const core = new TestCore()
    core.setUser('role:r', '+subscribe &user:{sub}')
    const entry = CATALOG.lookup('subscribe')
    const token = tokenFor({ roles: ['r'] }, { sub: 'f:1:ann' })
    const fixFor = async (channel: string): Promise<string | undefined> =>
      (
        await core.explainer.explainToken(
          token,
          entry && { entry, request: ArgumentList.of('subscribe', channel) },
        )
      ).fix
    expect(await fixFor('user:f:1:ann')).toContain('&user:{sub} of role:r is omitted')
    expect(await fixFor('news')).toBe('issue a token with {"respcast":{"subscribe":["news"]}}')
  })
})
