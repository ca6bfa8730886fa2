// Compares what the pages of two builds saw in the same sequence.

import { kindOf } from './differences.ts'

/** The events of a handle, without the end of the sequence, which closes it. */
const eventsOf = ({ events }) => events.filter(({ state }) => state?.status !== 'closed')

/** The earliest event at which a handle of a browser differs. Later ones follow from it. */
function firstDifference(old, now, at) {
  const [before, after] = [old, now].map(({ traces, browsers }) =>
    traces.filter(({ page }) => page.browser === browsers[at]),
  )
  const differences = Array.from(
    { length: Math.max(before.length, after.length) },
    (_trace, index) => {
      const pair = [before[index], after[index]]
      const lists = pair.map((trace) => (trace ? eventsOf(trace) : []))
      const length = Math.max(...lists.map((list) => list.length))
      const first = Array.from({ length }).findIndex(
        (_, n) => lists[0][n]?.event !== lists[1][n]?.event,
      )
      if (first < 0) return []
      const [was, is] = lists.map((list) => list[first])
      const atMs = Math.min(was?.atMs ?? Infinity, is?.atMs ?? Infinity)
      const wasSooner = lists[1]
        .slice(0, first + 1)
        .some(
          ({ event, atMs: ms }, n) =>
            /^(live|denied)$/.test(event) && ms < (lists[0][n]?.atMs ?? Infinity),
        )
      return { ...(pair[0] ?? pair[1]), wasSooner, was, is, previous: lists[0][first - 1], atMs }
    },
  )
  return differences.flat().sort((a, b) => a.atMs - b.atMs)[0]
}

const pagesOf = ({ allPages, browsers }, at) =>
  allPages.filter(({ browser }) => browser === browsers[at])

/** @returns For each browser: its pages and token requests in both builds, its first difference, and the kind of that. */
export function compare(old, now) {
  return old.browsers.map((_browser, at) => {
    const [before, after] = [pagesOf(old, at), pagesOf(now, at)]
    const [was, is] = [before, after].map((pages) => pages.flatMap(({ requests }) => requests))
    const difference = firstDifference(old, now, at)
    const found = { difference, requests: [was, is], before, after, old, now }
    const differs = difference !== undefined || is.length > was.length
    return { ...found, differs, kind: differs ? kindOf(found) : undefined }
  })
}

/** Sums up the differences over many seeds. */
export class Comparison {
  unexplained = []
  #kinds = new Map()
  #modes = new Map()

  add(seed, old, now) {
    for (const { before, requests, differs, kind, difference } of compare(old, now)) {
      const { mode } = before[0].setup
      const sums = this.#modes.get(mode) ?? [0, 0, 0, 0, 0]
      const [was, is] = requests.map(({ length }) => length)
      const counts = [1, Number(differs), Number(is > was), was, is]
      this.#modes.set(
        mode,
        sums.map((sum, at) => sum + counts[at]),
      )
      if (kind) this.#kinds.set(kind, [...(this.#kinds.get(kind) ?? []), seed])
      else if (differs) this.unexplained.push(`seed ${seed}: ${describe(difference)}`)
    }
  }

  report() {
    const row = (...cells) =>
      cells.map((cell, at) => (at ? String(cell).padStart(10) : cell.padEnd(44))).join('')
    return [
      row('mode', 'browsers', 'differ', 'ask more', 'requests', 'now'),
      ...[...this.#modes].map(([mode, sums]) => row(mode, ...sums)).sort(),
      ...[...this.#kinds].map(
        ([kind, seeds]) => `${seeds.length} × ${kind} (first: seed ${seeds[0]})`,
      ),
      ...this.unexplained,
      `${this.unexplained.length} differences are unexplained`,
    ].join('\n')
  }
}

function describe(difference) {
  if (!difference) return 'more token requests'
  const { page, label, was, is, atMs } = difference
  return `page ${page.id}, ${label}, at ${atMs} ms: ${is?.event} instead of ${was?.event}`
}
