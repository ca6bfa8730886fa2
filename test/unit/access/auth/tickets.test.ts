import { describe, expect, test } from 'vitest'
import { TestCore, type ConnectOptions, type TestClient } from '../../../support/core/test-core.ts'
import { tokenFor } from '../../../support/token/tokens.ts'

const MINUTE_MS = 60_000
const OK = '+OK\r\n'
const WRONG_PASSWORD = '-WRONGPASS invalid username-password pair or user is disabled.\r\n'
const NEEDS_PASSWORD = /^-ERR a ticket requires a login with the current password/
const ADMIN: ConnectOptions = { transport: 'websocket', listener: 'admin' }
const ELSEWHERE: readonly ConnectOptions[] = [{ transport: 'tcp' }, { transport: 'websocket' }]

const ask = (client: TestClient): string => client.send('RESPCAST', 'TICKET', 'ISSUE')

function issue(client: TestClient): string {
  const reply = ask(client)
  expect(reply).toMatch(/^\$64\r\n[0-9a-f]{64}\r\n$/)
  return reply.slice(5, -2)
}

/** A server with the users ann and bob, and a ticket that `first` got for ann. */
function started() {
  const core = new TestCore({ 'ws-password-auth': 'yes' })
  core.setUser('ann', 'on >word +respcast')
  core.setUser('bob', 'on >word +respcast')
  const logIn = (user: string, secret: string, options = ADMIN): TestClient => {
    const client = core.connect(options)
    expect(client.send('AUTH', user, secret)).toBe(OK)
    return client
  }
  const works = (secret: string, user = 'ann'): boolean => {
    const client = core.connect(ADMIN)
    const reply = client.send('AUTH', user, secret)
    client.send('QUIT')
    return reply === OK
  }
  const first = logIn('ann', 'word')
  return { core, logIn, works, first, ticket: issue(first) }
}

describe('A session ticket', () => {
  test('logs in only its user, and only on the admin WebSocket', () => {
    const { core, logIn, works, ticket } = started()
    expect(logIn('ann', ticket).client.identity.user.name).toBe('ann')
    expect(works(ticket, 'bob')).toBe(false)
    for (const options of ELSEWHERE) {
      expect(core.connect(options).send('AUTH', 'ann', ticket)).toBe(WRONG_PASSWORD)
    }
  })

  test('is issued only after a password login on the admin WebSocket', async () => {
    const { logIn, first, ticket, core } = started()
    for (const options of ELSEWHERE)
      expect(ask(logIn('ann', 'word', options))).toMatch(NEEDS_PASSWORD)
    expect(ask(logIn('ann', ticket))).toMatch(NEEDS_PASSWORD)
    first.send('AUTH', 'ann', ticket)
    expect(ask(first)).toMatch(NEEDS_PASSWORD)

    const switched = logIn('ann', 'word')
    expect(await switched.sendAndWait('AUTH', 'jwt', tokenFor({ channels: ['a'] }))).toContain(OK)
    expect(core.login.tickets.issue(switched.client)).toBeUndefined()
  })

  test.each(['QUIT', 'RESET'])('expires 30 minutes after its last connection sent %s', (end) => {
    const { core, works, first, ticket } = started()
    core.clock.advance(60 * MINUTE_MS)
    first.send(end)
    core.clock.advance(29 * MINUTE_MS)
    expect(works(ticket)).toBe(true)
    core.clock.advance(29 * MINUTE_MS)
    expect(works(ticket)).toBe(true)
    core.clock.advance(30 * MINUTE_MS)
    expect(works(ticket)).toBe(false)
  })

  test('expires after 12 hours even if it is in use', () => {
    const { core, logIn, works, ticket } = started()
    logIn('ann', ticket)
    core.clock.advance(719 * MINUTE_MS)
    expect(works(ticket)).toBe(true)
    core.clock.advance(MINUTE_MS)
    expect(works(ticket)).toBe(false)
  })

  test('is revoked on request', () => {
    const { works, first, ticket } = started()
    const other = issue(first)
    expect(first.send('RESPCAST', 'TICKET', 'REVOKE', ticket)).toBe(':1\r\n')
    expect(first.send('RESPCAST', 'TICKET', 'REVOKE', ticket)).toBe(':0\r\n')
    expect([works(ticket), works(other)]).toEqual([false, true])
  })

  test.each(['off', '>another', 'resetpass >another', 'nopass', '-respcast|ticket'])(
    'is revoked for good by the rule %s',
    (rule) => {
      const { core, logIn, works, first, ticket } = started()
      const bobs = issue(logIn('bob', 'word'))
      core.setUser('ann', rule)
      core.setUser('ann', 'reset on >word +respcast')
      expect([works(ticket), works(bobs, 'bob')]).toEqual([false, true])
      expect(ask(first)).toMatch(NEEDS_PASSWORD)
    },
  )

  test('is revoked with its user', () => {
    const { core, works, ticket } = started()
    core.users.deleteUsers(['ann'])
    core.setUser('ann', 'on >word +respcast')
    expect(works(ticket)).toBe(false)
  })

  test('survives a change of other permissions', () => {
    const { core, works, ticket } = started()
    core.setUser('ann', 'reset on >word +respcast +info')
    expect(works(ticket)).toBe(true)
  })

  test('is evicted by the 33rd of its user, or the 1,025th of all', () => {
    const { core, logIn, works, ticket } = started()
    const bob = logIn('bob', 'word')
    const [evicted = '', kept = ''] = Array.from({ length: 33 }, () => issue(bob))
    expect([works(evicted, 'bob'), works(kept, 'bob'), works(ticket)]).toEqual([false, true, true])
    for (let user = 0; user < 31; user++) {
      core.setUser(`user${user}`, 'on >word +respcast')
      const client = logIn(`user${user}`, 'word')
      for (let count = 0; count < 32; count++) issue(client)
    }
    expect([works(ticket), works(kept, 'bob')]).toEqual([false, true])
  })

  test('counts as a failed login when it is rejected', () => {
    const { core, first, ticket } = started()
    first.send('RESPCAST', 'TICKET', 'REVOKE', ticket)
    const guest = core.connect(ADMIN)
    for (let count = 0; count < 5; count++) guest.send('AUTH', 'ann', ticket)
    expect(guest.client.closed).toBe(true)
    expect(core.aclLog.denied.auth).toBe(5)
  })

  test('appears in neither MONITOR nor the slow log', () => {
    const { core, logIn, first, ticket } = started()
    core.set('slowlog-log-slower-than', '0')
    const monitor = core.connect()
    monitor.send('MONITOR')
    logIn('ann', ticket)
    expect(first.send('RESPCAST', 'TICKET', ticket)).toBe('-ERR syntax error\r\n')
    first.send('RESPCAST', 'TICKET', 'REVOKE', ticket)
    const slow = core.connect().send('SLOWLOG', 'GET', '100')
    expect(slow).toContain('TICKET')
    expect(slow + monitor.read()).not.toContain(ticket)
  })
})
