import { expect, onTestFinished } from 'vitest'
import { answerHost } from '../../support/application/answer-host.ts'
import { expectedOf } from './differences.ts'
import { interrupt, INTERRUPTIONS } from './interruptions.ts'
import { FOLLOW_UP } from './model.ts'
import { ManualTimers } from './network.ts'
import { Reference } from './reference.ts'
import { scriptOf } from './script.ts'
import { Subject } from './subject.ts'

/** Enough to fill the producer's pauses between frames. */
const CONCURRENCY = 8

const WIRINGS = [true, false].flatMap((hasSetMessages) =>
  [true, false].map((isWrapped) => ({ hasSetMessages, isWrapped })),
)

/** How often each chunk is interrupted. None shares a factor with the 40 combinations of a chunk, so that these rotate. */
export const STRIDES = { once: 37, twice: 17, inEveryWay: 3 }

/**
 * Interrupts the answer of a seed at every chunk, and compares each outcome with that of `DefaultChatTransport`.
 *
 * @param kit The SDK as `ai`, its `Chat` and its major `version`, and the exports of Respcast that an application uses.
 * @param stride Runs one in so many combinations of a chunk, an interruption and a wiring.
 */
export async function expectSameAnswers(kit, seed, stride) {
  const timers = new ManualTimers()
  onTestFinished(() => timers.restore())
  const { app, token, listen } = await answerHost(kit)
  const url = `${(await listen()).replace('http', 'ws')}/ws`
  const bed = { kit, url, token, backend: app.respcast, timers }
  const script = scriptOf(seed)
  const reference = new Reference(kit, script)
  await reference.ask()
  const whole = await reference.outcome()
  expect(whole.prompts).toHaveLength(script.steps.length)

  async function cancelledAt(at) {
    const outcomes = await new Reference(kit, script, at).cancelAndFollowUp()
    expect(outcomes.followedUp.shown.at(-1).parts.at(-1).text).toBe(FOLLOW_UP.answer)
    return outcomes
  }

  const { points } = reference.model
  const cases = [...points.keys()]
    .flatMap((at) =>
      INTERRUPTIONS.flatMap((how) =>
        WIRINGS.map((wiring) => ({ at, isEager: at % 2 === 0, ...how, ...wiring })),
      ),
    )
    .filter((_, index) => (index + seed) % stride === 0)

  await runAll(cases, async (each) => {
    const original = each.kind === 'cancel' ? await cancelledAt(each.at) : whole
    const expected = expectedOf(original, { ...each, points, version: kit.version })
    const subject = new Subject(bed, script, each.at, each)
    const actual = await interrupt(subject, each).finally(() => subject.close())
    expect(actual, JSON.stringify(each)).toEqual(expected)
  })
}

/** Runs cases concurrently, until the first failure. */
async function runAll(cases, run) {
  const running = new Set()
  const errors = []
  onTestFinished(() => expect([...running], 'cases that did not end').toEqual([]))
  async function work() {
    while (cases.length > 0 && errors.length === 0) {
      const each = cases.shift()
      running.add(each)
      await run(each).catch((error) => errors.push(error))
      running.delete(each)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  if (errors.length > 0) throw errors[0]
}
