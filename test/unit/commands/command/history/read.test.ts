import { expect, test } from 'vitest'
import { HistoryBed } from '../../../../support/core/history-bed.ts'
import { tokenFor } from '../../../../support/token/tokens.ts'

function filled(...payloads: string[]) {
  const bed = new HistoryBed({ history: [['room:*', 'count', '5000', 'bytes', '16mb']] })
  for (const payload of payloads) bed.publish('room:7', payload)
  return bed
}

test('XRANGE answers a RESP2 client with stream entries', () => {
  const bed = filled('\xff')
  expect(bed.publisher.send('XRANGE', 'room:7', '-', '+')).toBe(
    `*1\r\n*2\r\n$15\r\n${bed.at(1)}\r\n*2\r\n$7\r\npayload\r\n$1\r\n\xff\r\n`,
  )
})

test.each([
  ['XRANGE - +', 'abcd'],
  ['XRANGE @2 @3', 'bc'],
  ['XRANGE (@2 + COUNT 1', 'c'],
  ['XRANGE epoch epoch', 'abcd'],
  ['XRANGE + -', ''],
  ['XRANGE - + COUNT 0', ''],
  ['XREVRANGE + - count 3', 'dcb'],
  ['XREVRANGE (@3 -', 'ba'],
])('%s returns %j', (line, payloads) => {
  const bed = filled('a', 'b', 'c', 'd')
  const { epoch } = bed.core.history.head
  const [name = '', ...args] = line
    .replaceAll('@', 'epoch-')
    .replaceAll('epoch', `${epoch}`)
    .split(' ')
  const [reply = ''] = bed.follower().send(name, 'room:7', ...args)
  expect(reply.replace(/\d+ payload| /g, '')).toBe(payloads)
})

test('a range without COUNT holds every message, however many and large', async () => {
  const count = async (bed: HistoryBed) =>
    (await bed.publisher.sendAndWait('XRANGE', 'room:7', '-', '+')).split('\r')[0]
  expect(await count(filled(...Array<string>(1_001).fill('a')))).toBe('*1001')
  expect(await count(filled(...Array<string>(3).fill('a'.repeat(500_000))))).toBe('*3')
  expect(await count(filled('a'.repeat(2_000_000), 'b'))).toBe('*2')
})

test.each([
  ['XRANGE - +', '1 payload a 3 payload c'],
  ['XRANGE - + STRICT', 'GAP messages in this range are missing'],
  ['XRANGE (@0 + STRICT', 'GAP messages in this range are missing'],
  ['XREVRANGE + - strict COUNT 2', 'GAP messages in this range are missing'],
  ['XRANGE (@0 + COUNT 1 STRICT', '1 payload a'],
  ['XRANGE (@2 + STRICT', '3 payload c'],
])('%s around a message that is too large for the client: %s', async (line, expected) => {
  const bed = new HistoryBed({ 'ws-max-message-out': '1kb' })
  for (const payload of ['a', 'b'.repeat(1_025), 'c']) bed.publish('room:7', payload)
  const page = bed.follower({ transport: 'websocket', token: tokenFor({ channels: ['room:7'] }) })
  await page.client.settled()
  page.read()
  const [name = '', ...args] = line.replace(/@(\d)/, (_, n) => bed.at(Number(n))).split(' ')
  expect(page.send(name, 'room:7', ...args)).toEqual([expected])
})

test('XTRIM erases a channel, and a resume across it is a gap', () => {
  const bed = filled('a', 'b')
  const client = bed.follower()
  expect(client.send('XTRIM', 'room:7', 'MAXLEN', '0')).toEqual(['2'])
  expect(client.send('XRANGE', 'room:7', '-', '+')).toEqual([''])
  expect(client.send('XPOSITION')).toEqual(['2'])
  expect(client.send('XSUBSCRIBE', 'STREAMS', 'room:7', bed.at(1))).toContain('xgap room:7 2')
})

test.each([
  ['XRANGE news - +', "NOHISTORY no history rule matches 'news'"],
  ['XTRIM news MAXLEN 0', "NOHISTORY no history rule matches 'news'"],
  ['XRANGE room:7 x +', 'ERR Invalid stream ID specified as stream command argument'],
  ['XRANGE room:7 - + LIMIT 1', 'ERR syntax error'],
  ['XRANGE room:7 - + STRICT COUNT', 'ERR syntax error'],
  ['XRANGE room:7 - + COUNT 1 COUNT 2', 'ERR syntax error'],
  ['XRANGE room:7 - + REPLACE', 'ERR syntax error'],
  ['XRANGE room:7 - + COUNT x', 'ERR value is not an integer or out of range'],
  ['XTRIM room:7 MAXLEN 5', 'ERR XTRIM supports only MAXLEN 0'],
])('%s is rejected, and nothing is lost', (line, error) => {
  const bed = filled('a')
  expect(bed.follower().send(...line.split(' '))).toEqual([error])
  expect(bed.core.history.log.messageCount).toBe(1)
})
