import { expect, onTestFinished, test } from 'vitest'
import { parsePosition } from '../../../shared/protocol/position.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { SlowLink } from '../../support/topologies/slow-link.ts'
import { untilEnd } from '../../support/until-end.ts'

const MESSAGES = 100
const PADDING = ' '.repeat(4_000)

/** A browser on a gateway whose network needs a second for `MESSAGES`, and a burst. */
async function burst(channel, options, messages = MESSAGES) {
  const fleet = await RealFleet.start()
  const conf = 'history kept count 10000 bytes 16mb\n'
  // These two record, so that the slow link carries each message once.
  for (const name of options.resume ? ['a', 'b'] : []) await fleet.add(name, { conf })
  const link = await untilEnd(SlowLink.start(fleet.upstream.port, MESSAGES * PADDING.length))
  const gateway = await fleet.add('slow', {
    conf,
    directives: { upstream: `redis://127.0.0.1:${link.port}` },
  })
  const client = connectBrowser(`ws://127.0.0.1:${gateway.httpPort}/ws`, {
    token: await tokenOf('ann'),
    ...options,
  })
  onTestFinished(() => client.close())
  const seen = { numbers: [], gaps: 0 }
  const subscription = client.subscribe(channel, (message) =>
    seen.numbers.push(Number(message.text())),
  )
  subscription.addEventListener('gap', () => seen.gaps++)
  await subscription.ready
  expect(await gateway.ask('CONFIG SET upstream-max-lag 200')).toBe('OK')
  const script = `for i = 1, ${messages} do redis.call('PUBLISH', ARGV[1], i .. ARGV[2]) end`
  await askNode(fleet.upstream, 'EVAL', script, '0', channel, PADDING)
  return { fleet, gateway, seen, subscription }
}

test('above upstream-max-lag, a subscriber skips the backlog, gets a gap and continues', async () => {
  const { fleet, gateway, seen } = await burst('plain', {})
  await eventually(() => seen.gaps).toBeGreaterThan(0)
  const skipped = () => gateway.metric('respcast_upstream_messages_skipped_total')
  await eventually(async () => (await skipped()) + seen.numbers.length).toBe(MESSAGES)
  // A busy machine must not skip the next message.
  await gateway.ask('CONFIG SET upstream-max-lag 0')
  expect(gateway.warnings(/skipped a backlog/)).not.toEqual([])
  await askNode(fleet.upstream, 'PUBLISH', 'plain', '-1')
  await eventually(() => seen.numbers.at(-1)).toBe(-1)
})

test('above upstream-max-lag, a follower catches up from history without a loss', async () => {
  const { gateway, seen } = await burst('kept', { resume: true })
  await eventually(() => seen).toEqual({
    numbers: Array.from({ length: MESSAGES }, (_, at) => at + 1),
    gaps: 0,
  })
  expect(await gateway.ask('INFO upstream')).toMatch(/upstream_reconnects:.*lag=/)
})

test('a reload that takes too long counts as lag, and ends in a gap', async () => {
  const messages = MESSAGES * 30
  const { fleet, gateway, seen, subscription } = await burst('kept', { resume: true }, messages)
  await eventually(() => gateway.metric('respcast_upstream_lag_seconds')).toBeGreaterThan(1)
  await eventually(() => seen.gaps).toBe(1)
  // What was recorded after the reload began is a second backlog, whose gap would cover the next message.
  await eventually(() => parsePosition(subscription.position)?.number).toBe(messages)
  await askNode(fleet.upstream, 'PUBLISH', 'kept', '-1')
  await eventually(() => seen.numbers.at(-1)).toBe(-1)
})
