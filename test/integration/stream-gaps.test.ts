import { describe, expect, onTestFinished, test } from 'vitest'
import { formatPosition } from '../../shared/protocol/position.ts'
import { readStream } from '../../web/ai/stream/index.ts'
import { KEPT, startStage } from '../support/client/stage.ts'
import { connectPages, PAGE_TRANSPORTS } from '../support/client/fallback-client.ts'
import { callerAt } from '../support/upstream/gateway-on.ts'
import { watch } from '../support/client/streams.ts'
import { untilEnd } from '../support/until-end.ts'

const channel = 'room:answer'

describe.each(PAGE_TRANSPORTS)('readers over %s', (transport) => {
  // A number is a frame with that chunk, and 2 is the last. `cut` and `epoch` disconnect the pages until the next `read` or `wait`.
  test.each([
    ['0 1 2 epoch read', 'end', 3],
    ['epoch 0 1 2 read', 'end', 3],
    ['0 read wait epoch 1 2', 'end', 3],
    ['0 read wait cut 1 epoch wait epoch 2', 'end', 3],
    ['0 read wait trim epoch 1 wait 2', 'end', 3],
    ['0 epoch read wait 1 2', 'end', 3],
    ['0 epoch 1 read wait 2', 'end', 3],
    ['others 0 1 2 read', 'end', 3],
    ['0 read wait cut others 1 2', 'end', 3],
    ['0 trim epoch read', 'ERR_STREAM_EXPIRED', 0],
    ['0 epoch 2 read', 'ERR_STREAM_EXPIRED', 0],
    ['0 others 1 2 read', 'ERR_STREAM_EXPIRED', 0],
    ['0 read wait cut 1 others epoch 2', 'ERR_STREAM_GAP', 1],
  ])('%s: %s', async (steps, outcome, count) => {
    const stage = await untilEnd(startStage())
    const { server, history, url, cut } = stage
    const call = await callerAt(server)
    const token = await server.mint('ann', { subscribe: [channel] })
    const pages = connectPages(transport, url, { token, reconnect: { baseMs: 10 } })
    onTestFinished(() => pages.forEach((page) => page.close()))
    const publish = (value: unknown) =>
      void server.core.publish('channel', Buffer.from(channel), Buffer.from(JSON.stringify(value)))
    publish('not a frame, but older than the handle')
    const position = formatPosition(history.head)
    const sent: number[] = []
    let readers: ReturnType<typeof watch>[] = []
    for (const step of steps.split(' ')) {
      if (step === 'epoch') stage.beginEpoch()
      else if (step === 'cut') cut()
      else if (step === 'trim') await call('XTRIM', channel, 'MAXLEN', '0')
      else if (step === 'others') for (let seq = 1; seq <= KEPT; seq++) publish({ id: 'y', seq })
      else if (step === 'wait')
        for (const { chunks } of readers) await expect.poll(() => chunks).toEqual(sent)
      else if (step === 'read')
        // Without a timeout, only the frames can end a reader. One page has two, which share a subscription.
        readers = [...pages, pages[0]].map((page) =>
          watch(readStream(page, { channel, position }, { timeoutMs: Infinity })),
        )
      else {
        const seq = Number(step)
        sent.push(seq)
        publish({ id: 'x', seq, chunks: [seq], end: seq === 2, ...(!seq && { start: position }) })
      }
    }
    for (const reader of readers) {
      await expect.poll(() => reader.outcome).not.toBe('reading')
      expect(reader).toMatchObject({ outcome, chunks: sent.slice(0, count) })
    }
  })
})
