/**
 * The reloads and token requests of open pages when one of two embedded instances is killed between a commit and its publish, and
 * when one restarts in order. Each page is one user with one list, a channel with history, and `onChange`. All pages share one process.
 *
 * `npm run bench -- reloads [--pages N --watch S]`: 2,000 pages, which are watched for 120 s after each event.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { startDesk } from '../test/support/application/two-instances.ts'
import { waitUntil } from '../test/support/topologies/ask-node.ts'
import { markdownTable } from './table.ts'
import { times } from './volume/line.ts'

const { values } = parseArgs({
  options: {
    pages: { type: 'string', default: '2000' },
    watch: { type: 'string', default: '120' },
  },
})

const cleanups = []
try {
  const { instances, start, open } = await startDesk((cleanup) => cleanups.push(cleanup))
  const pages = []
  await times(Number(values.pages), 20, async (at) => {
    const page = open(`u${at}`, instances[at % 2].port)
    pages.push(page)
    await waitUntil(`page ${at}`, () => page.shown === 'first', 60_000)
  })

  async function watch(name, event) {
    const startMs = performance.now()
    await event()
    await sleep(1000 * Number(values.watch))
    const columns = (field) => {
      const seconds = pages
        .flatMap((page) => page[field])
        .map((ms) => (ms - startMs) / 1000)
        .filter((each) => each > 0)
      const peak = Math.max(
        0,
        ...Map.groupBy(seconds, Math.floor)
          .values()
          .map(({ length }) => length),
      )
      const span = [Math.min(...seconds), Math.max(...seconds)]
        .map((each) => each.toFixed(1))
        .join(' to ')
      return [`${seconds.length}`, `${peak}`, seconds.length > 0 ? `${span} s` : '-']
    }
    const right = pages.filter(({ list, shown }) => list.status === 'live' && shown === 'second')
    return [name, ...columns('loadsMs'), ...columns('tokensMs'), `${right.length}`]
  }

  const rows = [
    await watch('Kill', async () => {
      await instances[1].crash({ text: 'second', removed: 'no user' })
      await start(instances[1].port)
    }),
    // This instance has all pages by now.
    await watch('Orderly restart', async () => {
      await instances[0].stop('SIGTERM')
      await start(instances[0].port)
    }),
  ]
  const heads = ['Reloads', 'Token requests'].flatMap((name) => [name, 'Most in a second', 'When'])
  console.log(markdownTable(['Event', ...heads, 'Live and right'], rows))
} finally {
  for (const cleanup of cleanups.toReversed()) await cleanup()
}
