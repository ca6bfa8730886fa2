import { beforeAll, expect, test } from 'vitest'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import { nextTurn } from '../../../../support/wire/opened.ts'
import { command, type TestClient } from '../../../../support/core/test-core.ts'

const SIZE = 8_500
const XRANGE = command('XRANGE', 'room:1', '-', '+')

let bed: HistoryBed
let holder: TestClient

beforeAll(async () => {
  bed = new HistoryBed({
    history: [['room:*', 'count', `${SIZE}`]],
    'reply-rate-per-user': '100kb',
  })
  const names = Array.from({ length: SIZE }, (_, at) => `name:${at}`)
  for (const name of names) bed.publish('room:1', name)
  holder = bed.core.connect()
  await holder.sendAndWait('SUBSCRIBE', ...names)
  await holder.sendAndWait('PSUBSCRIBE', ...names)
})

test.each([
  'XRANGE room:1 - +',
  'XREAD STREAMS room:1 0',
  'PUBSUB CHANNELS *1*',
  'RESPCAST PATTERNS',
  'RESPCAST SUBSCRIPTIONS <id>',
])('%s yields, and replies as in a transaction, which cannot', async (line) => {
  const args = line.replace('<id>', `${holder.client.id}`).split(' ')
  const client = bed.core.connect({ protocol: 3 })
  client.write(Buffer.concat([command(...args), command('PING')]))
  let iterations = 0
  for (; client.client.isWaiting; iterations++) {
    bed.publisher.write(command('ECHO', 'uses the shared writer'))
    bed.core.turn.endOne()
    await nextTurn()
  }
  expect(iterations).toBeGreaterThan(SIZE / 1_000)
  await client.settled()
  const sliced = client.read()
  client.send('MULTI')
  client.send(...args)
  client.send('PING')
  expect(client.send('EXEC') === `*2\r\n${sliced}`).toBe(true)
})

test('a long reply is dropped if its permission ends meanwhile', async () => {
  bed.publisher.send('ACL', 'SETUSER', 'ann', 'on', '>p', '&*', '+@all')
  const client = bed.core.connect()
  client.send('AUTH', 'ann', 'p')
  client.write(XRANGE)
  bed.publisher.write(command('ACL', 'SETUSER', 'ann', 'resetchannels'))
  await client.settled()
  expect(client.read()).toMatch(/^-NOPERM [^\n]*\n$/)
})

test("a long reply counts against the user's rate before it is complete", () => {
  const pages = [1, 2].map(() => bed.core.connect({ transport: 'websocket' }))
  for (const page of pages) {
    page.becomeDefault()
    page.write(XRANGE)
  }
  expect(pages.map(({ client }) => client.isHeld)).toEqual([false, true])
})
