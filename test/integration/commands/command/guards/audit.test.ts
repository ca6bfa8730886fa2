import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LOSS_LINES } from '../../../../../server/foundation/base/log.ts'
import { sampleOf } from '../../../guards/subjects.ts'
import { coreWithControl } from '../../../../support/upstream/fake-control.ts'
import { folderWith } from '../../../../support/folder.ts'
import { recordedLog } from '../../../../support/core/recorded-log.ts'
import { command, TestCore } from '../../../../support/core/test-core.ts'

/** Administrative commands that only read, or that the revocations' own log records. */
const EXEMPT =
  `acl|dryrun acl|getuser acl|list acl|users client|list cluster|count-failure-reports cluster|replicas cluster|slaves
  config|get info lastsave latency|doctor latency|graph latency|histogram latency|history latency|latest module|list role
  respcast|audit respcast|authfailures respcast|changed respcast|channel respcast|check respcast|clients respcast|fleet
  respcast|followers respcast|history respcast|messages respcast|nodes respcast|patterns respcast|rules respcast|subscriptions
  respcast|impact respcast|permissions respcast|seen respcast|user
  respcast|ticket respcast|top respcast|usage slowlog|get slowlog|len token|explain token|lift token|revocations token|revoke token|unrevoke`.split(
    /\s+/,
  )

const ADMINISTRATIVE = [...new TestCore().table.all()]
  .map(({ spec }) => spec)
  .filter(({ handler, forbidden }) => handler && !forbidden)
  .filter(({ categories }) =>
    categories.some((name) => ['admin', 'dangerous', 'write'].includes(name)),
  )

function bed(directives = {}) {
  const { log, lines } = recordedLog()
  const server = new TestCore(directives, log)
  const admin = server.connect()
  const run = (line) => admin.sendAndWait(...line.split(' '))
  return { server, admin, lines, run, entries: () => server.commandLog.recent(10) }
}

test.each(ADMINISTRATIVE)('$name is audited unless it is exempt', async (spec) => {
  const { server, admin, lines, entries } = bed()
  await admin.sendAndWait(
    ...(spec.name === 'acl|log' ? ['acl', 'log', 'reset'] : sampleOf(spec, {})),
  )
  const entry = { by: 'default', address: '127.0.0.1:40001', command: spec.name }
  const expected = EXEMPT.includes(spec.name) ? [] : [entry]
  expect(entries()).toMatchObject(
    expected.map((each) => ({ ...each, atMs: server.clock.wallMs() })),
  )
  expect(lines.filter(({ result }) => result)).toMatchObject(expected)
})

test.each([
  [
    'ACL SETUSER ops on resetpass >hunter2 allchannels +@all',
    'ops on resetpass % allchannels +@all',
    'ok',
  ],
  [`ACL SETUSER ops #${'a'.repeat(64)}`, 'ops %', 'ok'],
  ['ACL SETUSER role:a reset (+subscribe &news)', 'role:a reset (+subscribe &news)', 'ok'],
  ['ACL SETUSER >hunter2', '%', 'ok'],
  ['ACL SETUSER ops -hunter2', '% %', 'ERR'],
  ['ACL DELUSER ann bob', 'ann bob', 'ok'],
  ['CONFIG SET requirepass hunter2 maxclients 77', 'requirepass % maxclients 77', 'ok'],
  ['CONFIG SET requirpass hunter2', 'requirpass %', 'ERR'],
  ['CLIENT KILL JWT-SUB 42', 'JWT-SUB 42', 'ok'],
])('%s is recorded without secrets', async (line, args, result) => {
  const { run, entries, lines } = bed()
  await run(line)
  const shown = args.replaceAll('%', '(redacted)').split(' ')
  expect(entries()).toMatchObject([{ arguments: shown, result }])
  expect(JSON.stringify(lines) + (await run('RESPCAST AUDIT COMMANDS'))).not.toContain('hunter2')
})

test('each command of a transaction is recorded with its own result, when it runs', async () => {
  const { run, entries } = bed({ aclfile: join(folderWith({ acl: '' }), 'acl') })
  for (const line of ['MULTI', 'ACL SETUSER a on', 'CONFIG SET maxclients x', 'ACL LOG'])
    await run(line)
  expect(entries()).toEqual([])
  await run('EXEC')
  expect(entries()).toMatchObject([
    { command: 'acl|setuser', result: 'ok' },
    { command: 'config|set', result: 'ERR' },
  ])
})

test('a client cannot escape the audit by closing before the reply', async () => {
  const { server, control } = coreWithControl()
  const admin = server.connect()
  admin.write(command('ACL', 'SETUSER', 'ops', 'on', '+@all'))
  server.connect().send('CLIENT', 'KILL', 'ID', String(admin.client.id))
  control.commitNext()
  const edits = server.commandLog.recent(10).filter((entry) => entry.command === 'acl|setuser')
  expect(edits).toMatchObject([{ result: 'unknown', arguments: ['ops', 'on', '+@all'] }])
})

test('a busy backend evicts neither revocations nor edits, in memory or on disk', async () => {
  const dir = folderWith()
  const start = async () => {
    const started = bed({
      dir,
      history: [['*']],
      'token-audit-file': 'audit.log',
      'token-audit-max': '64kb',
    })
    await started.server.start()
    onTestFinished(() => started.server.stop())
    return started
  }
  const first = await start()
  await first.run('TOKEN REVOKE SUB 42')
  const revocations = await first.run('RESPCAST AUDIT')
  const file = readFileSync(join(dir, 'audit.log'), 'utf8')
  await first.run('ACL SETUSER ann on')
  for (let at = 0; at < 1_500; at++) await first.run(`XTRIM room:${at} MAXLEN 0`)
  const commands = await first.run('RESPCAST AUDIT COMMANDS COUNT 1')
  expect(commands).toMatch(/^\*2\r\n.*\bann\b.*room:1499/s)
  expect(await first.run('RESPCAST AUDIT')).toBe(revocations)
  await first.server.stop()

  expect(readdirSync(dir)).toContain('audit.data.log.1')
  expect(readFileSync(join(dir, 'audit.log'), 'utf8')).toBe(file)
  const second = await start()
  expect(await second.run('RESPCAST AUDIT')).toBe(revocations)
  expect(await second.run('RESPCAST AUDIT COMMANDS COUNT 1')).toBe(commands)
})

test.each([
  ['audit.log', 'TOKEN REVOKE JTI #', 60_000, true],
  ['audit.moderation.log', 'TOKEN REVOKE ROLE # PERSIST', 60_000, true],
  ['audit.data.log', 'XTRIM room:# MAXLEN 0', 60_000, true],
  ['audit.log', 'TOKEN REVOKE JTI #', 7_200_000, false],
])(
  '%s, with %s every %i ms, warns that it covers less than a day: %s',
  async (name, line, everyMs, warns) => {
    const dir = folderWith()
    const directives = { dir, 'token-audit-file': 'audit.log', 'token-audit-max': '4kb' }
    const { server, run, lines } = bed({ ...directives, history: [['room:*']] })
    await server.openRevocations(false)
    onTestFinished(() => server.stop())
    const path = join(dir, name)
    const warnings = () =>
      lines.filter((one) => one.msg === LOSS_LINES.audit.text && one.path === path)
    const firstLine = (file: string) => readFileSync(file, 'utf8').split('\n', 1)[0] ?? ''
    const firstMs = (file: string) => (JSON.parse(firstLine(file)) as { atMs: number }).atMs
    const startMs = server.clock.wallMs() + everyMs
    // Until the second rotation, which is the first to delete entries.
    for (let at = 0; !existsSync(`${path}.1`) || firstMs(`${path}.1`) === startMs; at++) {
      expect(warnings()).toEqual([])
      server.clock.advance(everyMs)
      expect(await run(line.replace('#', `${at}`))).toBe(':0\r\n')
      // A command does not wait for its entry.
      await server.commandLog.close()
      expect(at).toBeLessThan(100)
    }
    const keptSeconds = (server.clock.wallMs() - firstMs(`${path}.1`) + everyMs) / 1000
    expect(warnings()).toMatchObject(warns ? [{ keptSeconds }] : [])
  },
)
