import { setTimeout as sleep } from 'node:timers/promises'
import { markdownTable, medianAndRange } from '../table.ts'
import { atDistance, type Distant } from './distant.ts'
import type { Product } from './products.ts'
import { visit } from './site.ts'

/** Long enough that CPU time adds only a fraction. */
const ROUND_TRIP_MS = 200

/** Times each task of a page, in round trips. @returns A Markdown table. */
export async function roundTripTable(products: readonly Product[], runs: number): Promise<string> {
  const results = await atDistance(products, { roundTripMs: ROUND_TRIP_MS, runs }, measure)
  return markdownTable(
    [`Round trips of ${ROUND_TRIP_MS} ms`, ...products.map(({ name }) => name)],
    [...results[0][0].keys()].map((task) => [
      task,
      ...results.map((own) =>
        medianAndRange(
          own.flatMap((run) => run.get(task) ?? []),
          3,
        ),
      ),
    ]),
  )
}

async function measure(
  { browser, site, relay }: Distant,
  run: number,
): Promise<Map<string, number>> {
  const user = `user${run}`
  const page = await visit(browser, relay.port, user)
  const trips = new Map<string, number>()
  const names = Array.from({ length: 10 }, (_, at) => `room:${run}-${at}`)
  const expected: string[] = []

  /** Times an action of the page, or its reaction to `trigger`. Then checks that every channel delivers. */
  async function time(task: string, action: string, args: unknown[], trigger?: () => unknown) {
    // Lets the previous task, or the start of the window, finish.
    await sleep(2 * ROUND_TRIP_MS)
    let startMs = await page.evaluate<number>(`{
      const startMs = Date.now()
      globalThis.endMs = undefined
      globalThis.ended = actions.${action}(...${JSON.stringify(args)}).finally(() => (endMs = Date.now()))
      startMs
    }`)
    if (trigger) {
      startMs = Date.now()
      await trigger()
    }
    await page.waitForFunction('endMs', undefined, { polling: 50 })
    const endMs = await page.evaluate<number>('ended.then(() => endMs)')
    trips.set(task, Math.round((10 * (endMs - startMs)) / ROUND_TRIP_MS) / 10)

    expected.push(...names)
    for (const name of names) await site.publish(name, name)
    await page.waitForFunction(`received.toSorted().join() === '${expected.toSorted().join()}'`)
  }

  await time('A page loads, and 10 private channels are live', 'open', [names])
  names.push(`room:${run}-more`)
  await time('One more channel is live', 'subscribe', [names.at(-1)])
  const texts = Array.from({ length: 20 }, (_, at) => `${at}`)
  expected.push(...texts)
  await time('20 publishes with `retry` are confirmed', 'publish', [names[0], texts])
  names.push(`lobby:${run}`)
  await time('One more channel is live, with its members', 'enter', [names.at(-1)])
  await time('All are live after a lost connection', 'liveAgain', [], () => relay.cutAll())
  // The cut has also closed the HTTP connection, which the other tasks find open.
  await page.evaluate(`fetch('/').then((response) => response.text())`)
  // Last, because a page asks its route again while a recheck settles.
  const { recheck } = site
  if (recheck) await time('All are live after a recheck', 'liveAgain', [], () => recheck(user))
  return trips
}
