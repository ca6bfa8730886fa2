import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { fieldsOf, eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'

const SKEW_MS = 120_000
const DENIED = expect.stringMatching(/^-NOPERM/)

async function skewedFleet() {
  const fleet = await RealFleet.start()
  const slow = await fleet.add('slow', { skewMs: -SKEW_MS })
  const fast = await fleet.add('fast', { skewMs: SKEW_MS })
  const exact = await fleet.add('exact')
  return { slow, fast, exact, all: [slow, fast, exact] }
}

test('a channel revocation with a TTL holds at every gateway, also after a restart', async () => {
  const { slow, fast, all } = await skewedFleet()
  const auth = `AUTH jwt ${await tokenOf('ann', SKEW_MS)}`
  const reply = await slow.ask('TOKEN REVOKE CHANNEL room:2 TTL 60 WAIT ALL 5000')
  expect(fieldsOf(reply)['confirmed']).toHaveLength(2)
  for (const gateway of all) expect(await gateway.ask(auth, 'SUBSCRIBE room:2')).toEqual(DENIED)
  await fast.restart()
  expect(await fast.ask(auth, 'SUBSCRIBE room:2')).toEqual(DENIED)
})

test('a revocation at a slow gateway covers the tokens that exist', async () => {
  const { slow, exact, all } = await skewedFleet()
  const auth = `AUTH jwt ${await tokenOf('ann')}`
  expect(await exact.ask(auth)).toBe('OK')
  await slow.ask('TOKEN REVOKE SUB ann WAIT ALL 5000')
  for (const gateway of all) expect(await gateway.ask(auth)).toBe('-WRONGPASS token revoked')
})

test('a revocation at a slow gateway that restarted without its upstream covers them too', async () => {
  const { slow, exact } = await skewedFleet()
  const auth = `AUTH jwt ${await tokenOf('ann')}`
  await slow.link.stop()
  await slow.restart({ isUnready: true })
  expect(await slow.ask('TOKEN REVOKE SUB ann')).toMatch(/^-NOREPLICAS/)
  await slow.link.accept()
  await eventually(() => exact.ask(auth)).toBe('-WRONGPASS token revoked')
})

test.each([
  ['slow', 'before'],
  ['fast', 'after'],
] as const)(
  'a kill at a %s gateway that has not reached its upstream tells apart a connection opened %s it',
  async (name, when) => {
    const fleet = await skewedFleet()
    const { exact, [name]: skewed } = fleet
    const connect = async () => {
      const client = await connectRaw(exact.port)
      onTestFinished(() => client.destroy())
      client.command('AUTH', 'jwt', await tokenOf('ann'))
      await client.takeUntil('+OK\r\n')
    }
    if (when === 'before') await connect()
    await skewed.link.stop()
    // A new disk, so that the gateway does not remember its skew.
    await skewed.wipe()
    await skewed.start({ isUnready: true })
    expect(await skewed.ask('CLIENT KILL JWT-SUB ann')).toMatch(
      /^-NOREPLICAS closed 0 on this gateway only/,
    )
    if (when === 'after') {
      // Kills allow for a clock error of one second.
      await sleep(2_000)
      await connect()
    }
    await skewed.link.accept()
    await skewed.ready()
    await skewed.ask('CLIENT KILL JWT-SUB nobody')
    const isOpen = async () => String(await exact.ask('CLIENT LIST')).includes('jwt:ann')
    await eventually(isOpen).toBe(when === 'after')
  },
)

test('skew is reported in the log, the metrics and RESPCAST NODES', async () => {
  const { slow, fast, exact } = await skewedFleet()
  const minutes = (seconds: unknown) => Math.round(Number(seconds) / 60) + 0
  const skews = [slow, fast, exact].map((one) => one.metric('respcast_control_clock_skew_seconds'))
  expect((await Promise.all(skews)).map(minutes)).toEqual([-2, 2, 0])
  expect([slow, fast, exact].map((one) => one.warnings(/clock/).length)).toEqual([1, 1, 0])
  const reported = async () => {
    const nodes = await exact.nodes()
    return ['slow', 'fast'].map((name) => minutes(Number(nodes[name]?.['clock-skew']) / 1_000))
  }
  await eventually(reported).toEqual([-2, 2])
})

test("RESPCAST NODES gives start times on the upstream's clock", async () => {
  const beforeMs = Date.now()
  const { exact } = await skewedFleet()
  const outOfRange = async () => {
    const nodes = await exact.nodes()
    return ['slow', 'fast'].filter((name) => {
      const startedMs = Number(nodes[name]?.['started'])
      return !(startedMs > beforeMs - SKEW_MS / 2 && startedMs < Date.now() + SKEW_MS / 2)
    })
  }
  await eventually(outOfRange).toEqual([])
  expect(Number((await exact.nodes())['exact']?.['started'])).toBeGreaterThan(
    beforeMs - SKEW_MS / 2,
  )
})
