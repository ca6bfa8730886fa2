import { expect, test } from 'vitest'
import { checkUpstream } from '../../../../server/host/cli/doctor/server-checks.ts'
import { HazardWatch } from '../../../../server/fleet/upstream/hazard-watch.ts'
import { hazardsOf, tenantOf } from '../../../../server/fleet/upstream/hazards.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { recordedLog } from '../../../support/core/recorded-log.ts'
import { settingsOf } from '../../../support/core/settings.ts'

const tenantWith = (directives = {}) =>
  tenantOf(settingsOf({ upstream: 'redis://127.0.0.1', ...directives }), false)
const FULL = { maxmemory: '100', used_memory: '99', maxmemory_policy: 'noeviction' }
const VOLATILE = { ...FULL, maxmemory_policy: 'volatile-lru' }
const NO_AOF = { aof_enabled: '0' }

test.each([
  [{}, {}, []],
  [FULL, {}, ['memory']],
  [{ ...FULL, maxmemory: '0' }, {}, []],
  [{ ...FULL, mem_not_counted_for_evict: '20' }, {}, []],
  [{ ...VOLATILE, db0: 'keys=9,expires=0' }, {}, ['memory']],
  [{ ...VOLATILE, db3: 'keys=9,expires=5' }, {}, []],
  [{ ...FULL, maxmemory_policy: 'allkeys-random' }, {}, ['eviction']],
  [{ ...FULL, ...NO_AOF }, { directives: { 'upstream-control': 'no' } }, []],
  [NO_AOF, {}, ['persistence']],
  [NO_AOF, { save: '60 1' }, []],
  [{ ...NO_AOF, rdb_saves: '1' }, {}, []],
  [{ ...NO_AOF, rdb_saves: '1' }, { save: '' }, ['persistence']],
  [{ ...NO_AOF, connected_slaves: '1' }, { save: '' }, []],
  [{ maxclients: '20', connected_clients: '14' }, { gateways: { default: 2 } }, []],
  [{ maxclients: '20', connected_clients: '15' }, { gateways: { default: 2 } }, ['connections']],
  [{}, { gateways: { default: 1, staging: 1 } }, ['isolation']],
])(
  'a node with %j and %j has the hazards %j',
  (info, { save, gateways = {}, directives }, codes) => {
    const state = {
      info: new Map(Object.entries(info)),
      save,
      gateways: new Map(Object.entries(gateways)),
    }
    expect(hazardsOf('a:1', state, tenantWith(directives)).map(({ code }) => code)).toEqual(codes)
  },
)

function watchOf(replyTo) {
  const [clock, { log, lines }, sent] = [new FakeClock(), recordedLog(), []]
  const ask = (reply, args) => {
    sent.push(args.slice(0, 2).join(' '))
    reply.answered(replyTo(...args) ?? { type: 'error', message: 'NOPERM no' })
  }
  const connection = { isUp: true, state: { address: 'a:1' }, ask }
  new HazardWatch({ clock, log }, connection, tenantWith(), false).start()
  const poll = async () => {
    clock.advance(15_000)
    await new Promise(setImmediate)
  }
  return { poll, sent, logged: () => lines.map(({ level, check }) => `${level} ${String(check)}`) }
}

test('a change is logged once, as is its end, and a denied command is not repeated', async () => {
  let policy
  const { poll, sent, logged } = watchOf((command) =>
    command === 'INFO' ? `maxmemory_policy:${policy}\r\npubsub_channels:1` : undefined,
  )
  for (policy of ['noeviction', 'allkeys-lru', 'allkeys-lru', 'noeviction']) await poll()
  expect(logged()).toEqual(['error eviction', 'info eviction'])
  expect(sent).toEqual(['INFO', 'PUBSUB CHANNELS', 'CONFIG GET', 'INFO', 'INFO', 'INFO'])
})

test('another database is found without listing the channels of a busy node', async () => {
  const { poll, sent, logged } = watchOf((command, _subcommand, ...names) =>
    command === 'INFO'
      ? 'pubsub_channels:500000'
      : names.flatMap((name) => [name, Number(name === '{respcast:default/7}:ctl')]),
  )
  await poll()
  expect(logged()).toEqual(['warn isolation'])
  expect(sent).not.toContain('PUBSUB CHANNELS')
})

test.each([
  ['rejected a command for k (OOM command not allowed)', 'maxmemory'],
  ['rejected HELLO: ERR max number of clients reached', 'maxclients'],
  ['rejected a command for k (MISCONF Errors writing)', 'disk'],
])('doctor has the remedy for an upstream that %s', (problem, remedy) => {
  const problems = [`upstream: a:1 ${problem}`, 'history: no gateway is recording']
  const health = { problems, upstreamProblems: problems, hazards: [], hasUpstream: true }
  expect(checkUpstream({ health }).remedy).toContain(remedy)
})
