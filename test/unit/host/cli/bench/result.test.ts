import { expect, test } from 'vitest'
import { resultOf } from '../../../../../server/host/cli/bench/result.ts'
import { Tally } from '../../../../../server/host/cli/bench/tally.ts'

/** Message 0 is due at 0 ms for clients 0 and 2, and message 1 at 500 ms for client 1. A step is a reply, or `client:message`. */
function play(steps: string, { lagMs = 0, utilization = 0, sent = 2 } = {}) {
  const tally = new Tally({ clients: 3, channels: 2, rate: 2, size: 8, duration: 1 })
  tally.advance(lagMs)
  tally.advance(500)
  tally.sent = sent
  for (const step of steps.split(' ')) {
    const [client = 0, message] = step.split(':').map(Number)
    if (message !== undefined) tally.deliver(client, message, 600)
    else if (step === 'gap') tally.gaps++
    else tally.answer(step === 'ok' ? undefined : step)
  }
  return resultOf(tally, 'follow', { seconds: 1, utilization, isDisconnected: false })
}

const COMPLETE = '0:0 ok 2:0 ok 1:1'

test.each([
  [COMPLETE, { ok: true, deliveries: { received: 3 }, warnings: [] }],
  [`0:probe ${COMPLETE}`, { ok: true }],
  [`${COMPLETE} gap`, { ok: false, gaps: 1 }],
  ['ok ok 0:0 0:0 1:1', { ok: false, deliveries: { lost: 1, outOfOrder: 1 } }],
  ['ERR ok 1:1', { ok: false, publishes: { rejected: 1 }, deliveries: { lost: 0 } }],
  ['0:0 ERR 2:0 ok', { deliveries: { received: 0, lost: 1 } }],
  ['ok 0:0 1:1', { publishes: { unanswered: 1 }, deliveries: { lost: 1 } }],
  ['ok ok', { latencyMs: null, warnings: [expect.stringContaining('Nothing arrived')] }],
])('counts %s', (steps, result) => {
  expect(play(steps)).toMatchObject(result)
})

test('latency counts from the due time, however late the message was sent', () => {
  expect(play(COMPLETE, { lagMs: 400 }).latencyMs?.max).toBeCloseTo(600, -1)
})

test.each([
  [{ utilization: 0.9 }, /^The generator was/],
  [{ lagMs: 400 }, /^The generator was/],
  [{ lagMs: 20 }, /^$/],
  [{ sent: 1 }, /^The server or the network/],
])('names the bottleneck with %o', (conditions, warning) => {
  expect(play('ok 0:0 2:0', conditions).warnings.join()).toMatch(warning)
})
