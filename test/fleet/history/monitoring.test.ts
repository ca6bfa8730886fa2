import { describe, expect, onTestFinished, test } from 'vitest'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { eventually, RealFleet, type Member } from '../../support/upstream/real-fleet.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'

const STATE = '{respcast:default:data}:history'
const rules = (line: string, maxMemory = '4096') => ({
  directives: { history: [line.split(' ')], 'history-max-memory': maxMemory },
})

/** Two gateways, of which the first writes. */
async function pair() {
  const fleet = await RealFleet.start()
  const a = await fleet.add('a', rules('room:*'))
  const b = await fleet.add('b', rules('room:*'))
  return { upstream: fleet.upstream, a, b }
}

/** The fields of INFO history, without their prefix. */
async function info(member: Member): Promise<Record<string, string>> {
  const fields = String(await member.ask('INFO history')).matchAll(/^history_(\w+):(.*)$/gm)
  return Object.fromEntries([...fields].map(([, name = '', value = '']) => [name, value]))
}

async function recorders(member: Member): Promise<string[]> {
  return Object.entries(await info(member))
    .flatMap(([name, value]) => (/^recorder\d$/.test(name) ? [value] : []))
    .toSorted()
}

describe('INFO history and the metrics of a gateway', () => {
  test('name the recorders, and follow a takeover', async () => {
    const { upstream, a, b } = await pair()
    for (const member of [a, b]) {
      await eventually(() => recorders(member)).toEqual([
        'state=standby,lag_ms=0,name=b',
        'state=writing,lag_ms=0,name=a',
      ])
      expect(await info(member)).toMatchObject({ ready: '1', recorders: '2', rules_differ: '0' })
      expect(await member.metric('respcast_history_recorders')).toBe(2)
    }
    const writing = 'respcast_history_recorder_state\\{state="writing"\\}'
    expect([await a.metric(writing), await b.metric(writing)]).toEqual([1, 0])

    await a.stop()
    await upstream.ask('PUBLISH', 'room:1', 'x')
    await eventually(() => recorders(b)).toEqual(['state=writing,lag_ms=0,name=b'])
    expect(await b.metric(writing)).toBe(1)
    expect(await b.metric('respcast_history_recorders')).toBe(1)
    expect(await b.metric('respcast_history_recorded_messages_total')).toBe(1)
  })

  test('report the lag while the upstream is out of memory', async () => {
    const { upstream, a, b } = await pair()
    await upstream.ask('CONFIG', 'SET', 'maxmemory', '1')
    await upstream.ask('PUBLISH', 'room:1', 'x')
    await eventually(() => a.metric('respcast_history_recorder_lag_seconds')).toBeGreaterThan(0)
    await eventually(async () => (await recorders(b)).join()).toMatch(/lag_ms=[1-9]\d*,name=a/)
    await upstream.ask('CONFIG', 'SET', 'maxmemory', '0')
    await eventually(() => a.metric('respcast_history_recorder_lag_seconds')).toBe(0)
  })

  test("report the upstream's memory and evictions, and no counter falls when it loses its data", async () => {
    const { upstream, a, b } = await pair()
    // Each channel counts 512 + 6 + 128 + 378 bytes, so four fit.
    for (let at = 0; at < 7; at++) await upstream.ask('PUBLISH', `room:${at}`, 'x'.repeat(378))
    const full = { channels: '4', memory: '4096', max_memory: '4096', evictions: '3' }
    for (const member of [a, b]) {
      await eventually(() => info(member)).toMatchObject({ ...full, cache_memory: '0' })
      expect(await member.metric('respcast_history_channels')).toBe(4)
      expect(await member.metric('respcast_history_memory_bytes')).toBe(4096)
    }
    const follower = await LineConnection.follow(b.port, 'room:6', '0')
    expect(await info(b)).toMatchObject({ messages: '1', cache_memory: '1024' })
    expect(await b.metric('respcast_history_cache_memory_bytes')).toBe(1024)

    await upstream.ask('FLUSHALL')
    await eventually(() => follower.events).toContain('gap')
    await eventually(() => info(b)).toMatchObject({ memory: '0', evictions: '3', gaps: '1' })
    expect(await b.metric('respcast_history_evictions_total')).toBe(3)
    expect(await b.metric('respcast_history_replayed_messages_total')).toBe(1)
  })

  test('do not count evictions from before the start as new ones', async () => {
    const fleet = await RealFleet.start()
    await fleet.upstream.ask('HSET', STATE, 'evictions', '50')
    const a = await fleet.add('a', rules('room:*'))
    expect(await a.metric('respcast_history_evictions_total')).toBe(0)
  })

  test("say when a gateway's rules are not in effect, and report the limit that is", async () => {
    const { a, b } = await pair()
    await b.restart(rules('room:* count 1', '8192'))
    expect(await info(b)).toMatchObject({ rules_differ: '1', max_memory: '4096' })
    expect(await b.metric('respcast_history_rules_differ')).toBe(1)
    expect(await b.metric('respcast_history_max_memory_bytes')).toBe(4096)
    expect(await a.metric('respcast_history_rules_differ')).toBe(0)
    await a.restart(rules('room:* count 1', '8192'))
    await eventually(() => info(b)).toMatchObject({ rules_differ: '0', max_memory: '8192' })
  })

  test('agree with /readyz when no gateway records', async () => {
    const { upstream, a, b } = await pair()
    await upstream.ask('ACL', 'SETUSER', 'default', '-psubscribe')
    await upstream.ask('CLIENT', 'KILL', 'TYPE', 'pubsub')
    for (const member of [a, b]) {
      await eventually(() => member.problems()).toEqual([
        'history: no gateway is recording',
        expect.stringContaining("'psubscribe' command"),
      ])
      await eventually(() => info(member)).toMatchObject({
        ready: '0',
        problem0: 'history: no gateway is recording',
        recorders: '0',
      })
      expect(Number((await info(member))['heartbeat_age_ms'])).toBeGreaterThanOrEqual(3_000)
      expect(await member.metric('respcast_history_heartbeat_age_seconds')).toBeGreaterThan(3)
    }
    await upstream.ask('ACL', 'SETUSER', 'default', '+psubscribe')
    await Promise.all([a.ready(), b.ready()])
    await eventually(() => info(b)).toMatchObject({ ready: '1', recorders: '2' })
  })

  test('have no recorder fields without rules', async () => {
    const a = await (await RealFleet.start()).add('a')
    expect(await info(a)).not.toHaveProperty('recorders')
    expect(await a.metric('respcast_history_recorders')).toBeNaN()
  })
})

describe('PUBSUB at a gateway with history', () => {
  test('counts the followers of all gateways, and hides recorders and companion channels', async () => {
    const { upstream, a, b } = await pair()
    for (const { port } of [a, b]) await LineConnection.follow(port, 'room:1')
    await LineConnection.follow(b.port, 'room:2')
    const companion = `${STATE}:c:room:1`
    expect(await upstream.ask('PUBSUB', 'NUMPAT')).toBe(1)
    expect(await upstream.ask('PUBSUB', 'SHARDNUMSUB', companion)).toContain(2)

    await eventually(() => a.ask('PUBSUB NUMSUB room:1 room:2')).toEqual(['room:1', 2, 'room:2', 1])
    await eventually(() => a.ask('PUBSUB CHANNELS')).toEqual(['room:1', 'room:2'])
    await eventually(() => a.ask('PUBSUB NUMPAT')).toBe(0)
    expect(await a.ask('PUBSUB SHARDCHANNELS')).toEqual([])
    expect(await a.ask(`PUBSUB SHARDNUMSUB ${companion}`)).toEqual([companion, 0])
    expect(await a.ask(`SSUBSCRIBE ${companion}`)).toMatch(/^-ERR .* reserved/)
    expect(await a.ask(`SPUBLISH ${STATE}:marks x`)).toMatch(/^-ERR .* reserved/)

    // The same pattern as the recorders', which the upstream counts once.
    const client = await connectRaw(b.port)
    onTestFinished(() => client.destroy())
    client.command('PSUBSCRIBE', 'room:*')
    await client.takeUntil(':1\r\n')
    await eventually(() => a.ask('PUBSUB NUMPAT')).toBe(1)
  })
})
