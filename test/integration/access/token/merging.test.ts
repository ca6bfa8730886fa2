import { appendFileSync, copyFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { SUMMARY_REASONS } from '../../../../shared/protocol/texts.ts'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { Ledger } from '../../../../server/fleet/control/ledger/ledger.ts'
import type { Register } from '../../../../server/fleet/control/register.ts'
import type { CompiledGrant } from '../../../../server/access/token/grant/grants.ts'
import type { Revocation } from '../../../../server/access/token/revoke/revocation.ts'
import { subjectNameOf } from '../../../../server/access/token/revoke/user-pair.ts'
import { COMMITTED, FakeControl } from '../../../support/upstream/fake-control.ts'
import { folderWith } from '../../../support/folder.ts'
import { scaled } from '../../../support/model/scale.ts'
import { TestCore } from '../../../support/core/test-core.ts'
import { NOW } from '../../../support/token/tokens.ts'

const USERS = ['ann', 'bob']
const ROOMS = ['a', 'b']
const POSITION = { id: '1-1', uuid: '', epoch: '' }

const step = fc.record({
  action: fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom('revoke', 'revoke', 'deliver') },
    { weight: 1, arbitrary: fc.constantFrom('undo', 'undo', 'crash', 'compact', 'wait') },
  ),
  at: fc.nat(1),
  user: fc.constantFrom('ann', ...USERS),
  room: fc.constantFrom('', '', ...ROOMS),
  pick: fc.nat(99),
})

/** A server with a real token log. The test delivers its entries, in any order and repeatedly. */
async function start(number: number, entries: Register[][], crashedLog?: string) {
  const path = join(folderWith(), 'token.log')
  if (crashedLog) {
    copyFileSync(crashedLog, path)
    appendFileSync(path, '000001')
  }
  const control = new FakeControl()
  const directives = { 'token-log-file': path }
  const core = new TestCore(directives, undefined, undefined, undefined, () => number, control)
  const table = core.tokens.revocations
  await core.openRevocations(false)
  const ledger = new Ledger()
  table.journal.useStamps?.(ledger)
  for (const kept of table.journal.kept.registers) ledger.take(kept)
  const deliver = async (entry: readonly Register[]): Promise<void> => {
    const fresh = entry.filter((register) => ledger.take(register))
    await core.sharedRevocations.apply(fresh, { origin: undefined, atMs: 1, isLate: true })
    await table.journal.append(fresh, POSITION)
  }
  control.commit = async ({ changes }) => {
    const entry = changes.map((change) => ({ ...change, version: entries.length + 1, uuid: 'a' }))
    entries.push(entry)
    await deliver(entry)
    return COMMITTED
  }
  const denies = (sub: string, room: string, issuedAtMs: number): boolean => {
    const grant = { sub, issuedAtMs, roles: [], key: {} } as unknown as CompiledGrant
    return Boolean(table.refusing(grant) ?? table.channels.find(grant, room, 'subscribe'))
  }
  const token = (line: string) => core.connect().sendAndWait('TOKEN', ...line.split(' '))
  return { core, table, path, deliver, denies, token }
}

/** The model keeps every call. */
interface Call {
  readonly record: Revocation
  readonly user: string
  readonly room: string
  readonly beforeMs: number
  readonly entry: number
  /** The servers that have received it. */
  readonly known: Set<number>
  isUndone: boolean
}

/** Undoing a merged record lifts the user's earlier calls of its kind. */
function isLiftedWith({ record, user }: Call, undone: Revocation): boolean {
  if (undone.by !== '') return undone.id === record.id
  const isOfKind = undone.target === record.target || undone.reason.includes('limit')
  return subjectNameOf(undone) === user && isOfKind && record.atMs < undone.atMs
}

test.each([
  { count: 1, limit: Infinity },
  { count: 2, limit: Infinity },
  { count: 2, limit: 5 },
])(
  '$count servers with room for $limit records deny all that unmerged records would',
  async ({ count, limit }) => {
    const run = fc.property(fc.array(step, { minLength: 50, maxLength: 70 }), async (steps) => {
      const entries: Register[][] = []
      const calls: Call[] = []
      const shown = new Map<number, Revocation>()
      let starts = 0
      const next = (log?: string) => start(count === 1 ? 0 : ++starts, entries, log)
      const servers = await Promise.all(Array.from({ length: count }, () => next()))
      for (const { action, user, room, pick, ...rest } of steps) {
        const at = rest.at % count
        const { core, table, path, token, deliver } = servers[at]!
        table.usageOf = () => table.size / limit
        if (action === 'revoke') {
          const beforeMs = NOW * 1000 - pick
          const reply = await token(
            `REVOKE ${room && `CHANNEL ${room} FOR `}SUB ${user} BEFORE ${beforeMs}`,
          )
          if (reply.startsWith('-TRYAGAIN too many')) continue
          const record = [...table.list()].at(-1)!
          expect([record.by, shown.has(record.id)]).toEqual(['default', false])
          const entry = entries.length - 1
          calls.push({
            record,
            user,
            room,
            beforeMs,
            entry,
            known: new Set([at]),
            isUndone: false,
          })
          const repeats = [...table.subjects.of(user)].filter(
            ({ target }) => target === record.target,
          )
          expect(repeats.length).toBeLessThanOrEqual(limit < Infinity ? 3 : 2)
        } else if (action === 'undo') {
          const record = [...shown.values()].at(-1 - (pick % 6))
          if (record && (await token(`UNREVOKE ${record.id}`)) === '+OK\r\n') {
            for (const call of calls) call.isUndone ||= isLiftedWith(call, record)
          }
        } else if (action === 'deliver') {
          const entry = entries.length - 1 - (pick % 5)
          await deliver(entries[entry] ?? [])
          calls.find((call) => call.entry === entry)?.known.add(at)
        } else if (action === 'crash') {
          const restarted = (servers[at] = await next(path))
          restarted.core.clock.advance(core.clock.wallMs() - restarted.core.clock.wallMs())
          expect(new Set(restarted.table.list())).toEqual(new Set(table.list()))
          await core.stop()
        } else if (action === 'compact') {
          // The next write notices, and rewrites the log from memory.
          rmSync(path)
          await deliver([])
        } else for (const each of servers) each.core.clock.advance(pick)
        const server = servers[at]!
        for (const record of server.table.list()) shown.set(record.id, record)
        const binding = calls.filter(({ known, isUndone }) => known.has(at) && !isUndone)
        expect(
          binding.filter((call) => !server.denies(call.user, call.room, call.beforeMs)),
        ).toEqual([])
        // Nothing else is denied. In a fleet, a merge can outlive a concurrent undo.
        const cutoffs = (count === 1 ? binding : calls)
          .filter(
            (call) => call.user === user && (limit < Infinity || ['', room].includes(call.room)),
          )
          .map(({ beforeMs }) => beforeMs)
        expect(server.denies(user, room, Math.max(1, ...cutoffs) + 1)).toBe(false)
      }
      for (const { core } of servers) await core.stop()
    })
    await fc.assert(run, { numRuns: scaled(8), endOnFailure: true })
  },
)

test('the user with an empty name cannot give the reason that marks a summary', async () => {
  const { core, table, denies, token } = await start(0, [])
  const beforeMs = NOW * 1000
  await token(`REVOKE SUB ann BEFORE ${beforeMs}`)
  core.clock.advance(10)
  core.setUser('', 'on >secret +@all &*')
  const admin = core.connect()
  await admin.sendAndWait('AUTH', '', 'secret')
  const words = `TOKEN REVOKE SUB ann BEFORE ${beforeMs} REASON`.split(' ')
  await admin.sendAndWait(...words, SUMMARY_REASONS.repeats)
  const { id, by } = [...table.list()].at(-1)!
  expect([by, await token(`UNREVOKE ${id}`)]).toEqual(['', '+OK\r\n'])
  expect(denies('ann', '', beforeMs)).toBe(true)
  await core.stop()
})
