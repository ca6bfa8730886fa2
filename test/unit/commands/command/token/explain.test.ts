import { describe, expect, test } from 'vitest'
import { ArgumentList } from '../../../../../server/core/resp/request.ts'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

/** A session of subject 42, and the administrator's TOKEN EXPLAIN for it. */
function session(claims: object, role = '+subscribe &room:{sub}:* &room:all') {
  const bed = new HistoryBed({ presence: [['room:*']], 'notify-events': 'members' })
  bed.core.setUser('role:member', role)
  const client = bed.follower({ transport: 'websocket', token: tokenFor(claims) })
  client.read()
  const admin = bed.follower({ protocol: 2 })
  const id = client.send('CLIENT', 'ID').join()
  const explain = (line: string): string =>
    admin.send('TOKEN', 'EXPLAIN', 'CLIENT', id, ...line.split(' ')).join()
  const why = (...words: string[]): string => client.client.send('TOKEN', 'WHY', ...words)
  return { bed, admin, explain, why }
}

const MEMBER = { roles: ['member'] }

describe('TOKEN WHY', () => {
  test.each(['xsubscribe', 'xrange', 'xrevrange', 'xposition'])(
    'names the remedy for %s if a role may only subscribe',
    (command) => {
      const fix = `the role allows subscribe but not ${command}: add +@stream next to +subscribe`
      expect(session(MEMBER).why(command, 'room:all')).toBe(
        `%2\r\n$7\r\nverdict\r\n$7\r\ncommand\r\n$3\r\nfix\r\n$${fix.length}\r\n${fix}\r\n`,
      )
      expect(session(MEMBER, '+subscribe +@stream &room:all').why(command, 'room:all')).toBe(
        '$2\r\nok\r\n',
      )
    },
  )

  test('names the remedy for a ceiling', () => {
    const { bed, why } = session({ subscribe: ['room:1'] })
    bed.core.setUser('jwt:42', '-@stream')
    expect(why('XSUBSCRIBE', 'room:1')).toMatch(
      /verdict\r\n\$7\r\nceiling\r\n.*the ceiling allows subscribe but not xsubscribe/s,
    )
  })

  test('answers with one word otherwise', () => {
    const { why } = session({ ...MEMBER, subscribe: ['room:1'], deny: ['room:42:x'] })
    expect(why('XSUBSCRIBE', 'room:9')).toBe('$7\r\nchannel\r\n')
    expect(why('XRANGE', 'room:42:x')).toBe('$4\r\ndeny\r\n')
    expect(why('XTRIM', 'room:1')).toBe('$7\r\ncommand\r\n')
    expect(why('PUBLISH', 'room:all')).toBe('$7\r\ncommand\r\n')
  })
})

describe('TOKEN EXPLAIN', () => {
  test('lists the rules of an XSUBSCRIBE that several selectors allow together', () => {
    const { explain } = session({ ...MEMBER, subscribe: ['room:1'] }, '+@stream &room:all')
    const answer = explain('XSUBSCRIBE COUNT 2 STREAMS room:all room:1 + $')
    expect(answer).toMatch(/^allowed 1 /)
    expect(answer).toContain('role member rule &room:all &room:1 source role')
    expect(explain('XSUBSCRIBE room:1')).toContain('role rule &room:1 source claim')
  })

  test('names all missing channels of an XSUBSCRIBE, and none of its other arguments', () => {
    const { bed, explain } = session({ subscribe: ['room:1'] })
    const line = 'XSUBSCRIBE LATEST STREAMS room:1 room:2 room:3 $ $ $'
    expect(explain(line)).toContain('{"respcast":{"subscribe":["room:2","room:3"]}}')
    bed.core.setUser('jwt:42', 'resetchannels &room:2')
    expect(explain(line)).toContain('fix ACL SETUSER jwt:42 &room:1 &room:3 kid')
  })

  test('extends a role to history with its placeholders, not with the names of one member', () => {
    const { admin, explain } = session(MEMBER)
    const selector = '(resetchannels +@stream &room:{sub}:* &room:all)'
    const line = 'XSUBSCRIBE STREAMS room:42:a room:all $ $'
    expect(explain(line)).toContain(
      `wider-fix ACL SETUSER role:member ${selector} wider-fix-admits every token with the role member`,
    )
    expect(admin.send('ACL', 'SETUSER', 'role:member', selector)).toEqual(['OK'])
    expect(explain(line)).toMatch(/^allowed 1 /)
  })

  test('adds a channel that the role lacks, and has no fix for XTRIM', () => {
    const { explain } = session(MEMBER)
    expect(explain('XRANGE room:9 - +')).toContain(
      'role:member (resetchannels +subscribe +psubscribe +ssubscribe +@stream &room:9)',
    )
    expect(explain('XTRIM room:all MAXLEN 0')).toContain('none: tokens cannot be granted xtrim')
  })
})

test('ACL DRYRUN checks the channels of history commands', () => {
  const { bed, admin } = session({})
  bed.core.setUser('reader', '+@stream &room:1')
  const dryRun = (line: string): string =>
    admin.send('ACL', 'DRYRUN', 'reader', ...line.split(' ')).join()
  const denied = "User reader has no permissions to access the 'room:2' channel"
  expect(dryRun('XSUBSCRIBE STREAMS room:1 $')).toBe('OK')
  expect(dryRun('XSUBSCRIBE STREAMS room:1 room:2 $ $')).toBe(denied)
  expect(dryRun('XRANGE room:1 - +')).toBe('OK')
  expect(dryRun('XTRIM room:2 MAXLEN 0')).toBe(denied)
})

describe('presence', () => {
  const word = (verdict: string): string => `$${verdict.length}\r\n${verdict}\r\n`

  test.each(['watch', 'set', 'count', 'scan'])('TOKEN WHY checks the channel of %s', (name) => {
    const { why } = session({ presence: ['room:1*'], deny: ['room:11'] })
    expect(why(`PRESENCE|${name}`, 'room:1')).toBe(word('ok'))
    expect(why(`presence|${name}`, 'room:2')).toBe(word('channel'))
    expect(why(`presence|${name}`, 'room:11')).toBe(word('deny'))
    expect(session(MEMBER).why(`presence|${name}`, 'room:all')).toContain(
      `not presence|${name}: add +presence to its role, or the channel to its presence claim`,
    )
  })

  test('TOKEN WHY and EXPLAIN name the rule that a ceiling lacks', () => {
    const { bed, explain, why } = session(MEMBER, '+subscribe +presence &room:all')
    expect(explain('PRESENCE WATCH room:all')).toMatch(/^allowed 1 .*role member rule &room:all/)
    bed.core.setUser('jwt:42', '-presence')
    expect(why('presence|watch', 'room:all')).toContain(
      'the ceiling allows subscribe but not presence|watch: add +presence next to +subscribe',
    )
    expect(explain('PRESENCE WATCH room:all')).toContain('fix ACL SETUSER jwt:42 +presence kid')
  })

  test('TOKEN WHY and EXPLAIN need a subcommand', () => {
    const { explain, why } = session(MEMBER)
    expect(why('presence', 'room:all')).toMatch(/^-ERR .*as in presence\|watch/)
    expect(explain('PRESENCE')).toContain('wrong number of arguments')
    expect(explain('PRESENCE WATCH')).toContain('wrong number of arguments')
  })

  test.each([
    ['PRESENCE WATCH room:42:a COUNT', '(resetchannels +presence &room:{sub}:* &room:all)'],
    ['PRESENCE SET room:9 away', '(resetchannels +presence &room:9)'],
  ])('TOKEN EXPLAIN gives a fix that allows %s', (line, selector) => {
    const { admin, explain } = session(MEMBER)
    expect(explain(line)).toContain(
      `wider-fix ACL SETUSER role:member ${selector} wider-fix-admits every token with the role member`,
    )
    admin.send('ACL', 'SETUSER', 'role:member', selector)
    expect(explain(line)).toMatch(/^allowed 1 /)
  })

  test('TOKEN EXPLAIN names only the channels that the presence claim lacks', () => {
    expect(session({ presence: ['room:1'] }).explain('PRESENCE COUNT room:1 room:2')).toContain(
      '{"respcast":{"presence":["room:2"]}}',
    )
  })

  test('ACL DRYRUN checks the channels, and RESPCAST CHECK accepts +presence', () => {
    const { bed, admin } = session({})
    bed.core.setUser('reader', '+presence &room:1')
    const dryRun = (line: string): string =>
      admin.send('ACL', 'DRYRUN', 'reader', 'PRESENCE', ...line.split(' ')).join()
    expect(dryRun('SET room:1 away')).toBe('OK')
    expect(dryRun('UNWATCH room:2')).toBe('OK')
    expect(dryRun('COUNT room:1 room:2')).toContain("access the 'room:2' channel")
    expect(admin.send('RESPCAST', 'CHECK', 'resetchannels', '+presence', '&room:*').join()).toMatch(
      /warnings grants commands .*presence\|watch/,
    )
  })
})

test('the denial of an event channel names notify-events, also for a token that is not logged in', async () => {
  const claims = { channels: ['*'] }
  const channel = '__respcast__:join:room:1'
  const { bed, explain, why } = session(claims)
  expect(why('SUBSCRIBE', channel)).toMatch(/verdict\r\n\$4\r\ndeny\r\n.*notify-events/s)
  expect(explain(`PUBLISH ${channel} x`)).toMatch(/^allowed 0 .*rule notify-events source default/)
  const question = {
    entry: bed.core.table.catalog.get('subscribe'),
    request: ArgumentList.of('subscribe', channel),
  }
  expect(await bed.core.explainer.explainToken(tokenFor(claims), question)).toMatchObject({
    allowed: false,
    rule: 'notify-events',
  })
})

describe('XPUBLISH and XREAD', () => {
  const PUBLISHER = '+publish +spublish +subscribe &room:* &news'

  test.each([
    ['PUBLISH room:1 news', 'room:*'],
    ['PUBLISH room:1', 'room:*'],
    ['SPUBLISH room:1 news', 'room:*'],
    ['XPUBLISH news room:1 news', 'room:*'],
    ['XPUBLISH news AFTER news room:1 news', 'room:*'],
    ['XPUBLISH room:1', 'room:*'],
    ['XPUBLISH room:1 news room:1', undefined],
    ['SUBSCRIBE room:1', undefined],
    ['PUBLISH room:denied x', undefined],
  ])('TOKEN EXPLAIN of %s names the hook %s', (line, hook) => {
    const { bed, explain } = session({ ...MEMBER, deny: ['room:denied'] }, PUBLISHER)
    for (const glob of ['room:*', 'room:1']) bed.core.hooks.add(glob, 'onPublish', () => {})
    expect(/ hook(?: (\S+))?(?: sender no)?$/.exec(explain(line))?.slice(1)).toEqual([hook])
    // History keeps no shard channels.
    expect(explain(line).endsWith(' sender no')).toBe(Boolean(hook) && !line.startsWith('S'))
  })

  test.each(['XPUBLISH', 'XPUBLISH news room:1', 'XREAD STREAMS room:1', 'XREAD COUNT 1'])(
    'TOKEN EXPLAIN does not guess the channel of %s',
    (line) => {
      const name = line.replace(/ .*/, '').toLowerCase()
      expect(session(MEMBER, PUBLISHER).explain(line)).toBe(
        `ERR wrong number of arguments for '${name}' command`,
      )
    },
  )

  const XPUBLISH = 'XPUBLISH id room:1 text'
  const XREAD = 'XREAD BLOCK 0 STREAMS room:1 room:2 $ $'

  test.each([
    [XPUBLISH, '+subscribe &room:*', '', 'role:member (resetchannels +publish +spublish &room:1)'],
    [XPUBLISH, PUBLISHER, '-publish', 'jwt:42 +publish'],
    [XPUBLISH, PUBLISHER, '-publish +publish|room:1 resetchannels', 'jwt:42 &room:1'],
    [XREAD, '+subscribe &room:*', '', 'role:member (resetchannels +@stream &room:*)'],
    [
      XREAD,
      '+subscribe +@stream -xread &room:*',
      '',
      'role:member (resetchannels +@stream &room:*)',
    ],
    [XREAD, '+xrange &room:*', '-@blocking', 'jwt:42 +xread'],
    [XREAD, '+xrange &room:*', 'resetchannels &room:1', 'jwt:42 &room:2'],
  ])('the fix for %s with the role %j and the ceiling %j works', (line, role, ceiling, fix) => {
    const { admin, bed, explain, why } = session(MEMBER, role)
    if (ceiling !== '') bed.core.setUser('jwt:42', ceiling)
    const channel = line === XREAD ? 'room:2' : 'room:1'
    const verdict = (): string => why(line.replace(/ .*/, ''), channel)
    expect(verdict()).toMatch(ceiling === '' ? /\bcommand\b/ : /\bceiling\b/)
    expect(explain(line)).toContain(
      `fix ACL SETUSER ${fix} ${ceiling === '' ? 'wider-fix-admits' : 'kid'}`,
    )
    expect(admin.send('ACL', 'SETUSER', ...fix.split(' '))).toEqual(['OK'])
    expect(explain(line)).toMatch(/^allowed 1 /)
    expect(verdict()).toContain('$2\r\nok\r\n')
  })

  test.each([
    [XPUBLISH, '{"respcast":{"publish":["room:1"]}}'],
    [XREAD, '{"respcast":{"subscribe":["room:1","room:2"]}}'],
  ])('the fix for %s names the claim if the token has no role', (line, claim) => {
    expect(session({}).explain(line)).toContain(`fix issue a token with ${claim}`)
  })

  test.each([
    ['ACL DRYRUN u XPUBLISH room:2 room:1 room:2', 'OK'],
    ['ACL DRYRUN u XPUBLISH room:1 room:2 room:1', "access the 'room:2' channel"],
    ['ACL DRYRUN u XPUBLISH id room:1', "wrong number of arguments for 'xpublish'"],
    ['ACL DRYRUN u XREAD COUNT 1 STREAMS room:1 $', 'OK'],
    ['ACL DRYRUN u XREAD STREAMS room:1 room:2 $ $', "access the 'room:2' channel"],
    [`COMMAND GETKEYS ${XPUBLISH}`, 'The command has no key arguments'],
    [`COMMAND GETKEYSANDFLAGS ${XREAD}`, 'The command has no key arguments'],
    ['COMMAND LIST FILTERBY ACLCAT pubsub', 'xpublish'],
    ['COMMAND LIST FILTERBY ACLCAT blocking', 'xread'],
    ['RESPCAST RULES room:1', 'presence 1 hook room:?'],
  ])('%s answers %s', (line, answer) => {
    const { admin, bed } = session({})
    bed.core.setUser('u', '+publish +xrange &room:1')
    bed.core.hooks.add('room:?', 'onPublish', () => {})
    expect(admin.send(...line.split(' ')).join()).toContain(answer)
  })
})
