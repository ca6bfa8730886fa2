import { expect, test } from 'vitest'
import { defineChannels } from '../../../../server/backend/index.ts'
import { startApplication } from '../../../support/application/declared.ts'

const LOOPS = {
  async awaited({ publish }, rows) {
    for (const row of rows) await publish('rows', row)
  },
  unawaited: ({ publish }, rows) => Promise.all(rows.map((row) => publish('rows', row))),
  batched: ({ publishBatch }, rows) =>
    publishBatch(rows.map((payload) => ({ channel: 'rows', payload }))),
}

test.each([
  [700, 1_200, 'awaited', true],
  [100, 30_000, 'awaited', true],
  [5_000, 1_200, 'unawaited', true],
  [700, 1_200, 'batched', true],
  [10_000, 1_200, 'awaited', false],
])(
  'a page gets all %i rows of %i bytes, %s, with history %s',
  async (length, bytes, loop, history) => {
    const channels = defineChannels({
      rows: { subscribe: () => true, ...(history && { history }) },
    })
    const { respcast, page } = await startApplication(channels)
    let count = 0
    await page().client.subscribe('rows', () => count++, history ? { from: { last: 0 } } : {}).ready
    await LOOPS[loop](respcast, Array(length).fill('x'.repeat(bytes)))
    await expect.poll(() => count).toBe(length)
  },
)
