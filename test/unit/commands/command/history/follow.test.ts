import { describe, expect, test } from 'vitest'
import { HistoryBed } from '../../../../support/core/history-bed.ts'

describe('XSUBSCRIBE', () => {
  test('confirms, replays by position, reports the position and goes live', () => {
    const bed = new HistoryBed()
    for (const channel of ['room:7', 'room:8', 'room:7']) bed.publish(channel, channel.slice(-1))
    const follower = bed.follower()
    expect(follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', 'room:8', bed.at(1), '0')).toEqual([
      'xsubscribe room:7 1',
      'xsubscribe room:8 2',
      'xmessage room:8 8 2',
      'xmessage room:7 7 3',
      'xposition 3',
    ])
    expect(bed.publish('room:8', 'hi')).toBe(':1\r\n')
    expect(follower.client.read()).toBe(
      `>5\r\n$8\r\nxmessage\r\n$6\r\nroom:8\r\n$2\r\nhi\r\n$15\r\n${bed.at(4)}\r\n_\r\n`,
    )
  })

  test.each([
    [['STREAMS', 'room:7', '$'], []],
    [['STREAMS', 'room:7', '+'], ['c 3']],
    [
      ['count', '2', 'streams', 'room:7', '+'],
      ['b 2', 'c 3'],
    ],
    [['COUNT', '0', 'STREAMS', 'room:7', '+'], []],
    [['LATEST', 'STREAMS', 'room:7', '0'], ['c 3']],
  ])('%j starts with %j', (args, messages) => {
    const bed = new HistoryBed()
    for (const payload of 'abc') bed.publish('room:7', payload)
    expect(bed.follower().send('XSUBSCRIBE', ...args)).toEqual([
      'xsubscribe room:7 1',
      ...messages.map((message) => `xmessage room:7 ${message}`),
      'xposition 3',
    ])
  })

  test('answers a position below the floor, of another epoch or in the future with a gap', () => {
    const bed = new HistoryBed({ history: [['room:*', 'count', '2']] })
    for (const payload of 'abcd') bed.publish('room:7', payload)
    for (const id of [bed.at(1), '5-3', bed.at(5), '18446744073709551615']) {
      expect(bed.follower().send('XSUBSCRIBE', 'STREAMS', 'room:7', id)).toEqual([
        'xsubscribe room:7 1',
        'xgap room:7 4',
        'xposition 4',
      ])
    }
    expect(bed.follower().send('XSUBSCRIBE', 'STREAMS', 'room:7', bed.at(2))).toContain(
      'xmessage room:7 c 3',
    )
  })

  test.each([
    [['STREAMS', 'room:7', 'news', '$', '$'], "NOHISTORY no history rule matches 'news'"],
    [['STREAMS', 'room:7', '1-x'], 'ERR Invalid stream ID specified as stream command argument'],
    [['STREAMS', 'room:7', 'room:8', '$'], expect.stringMatching(/^ERR Unbalanced/)],
    [['COUNT', '-1', 'STREAMS', 'room:7', '$'], 'ERR value is not an integer or out of range'],
    [['BLOCK', '0', 'STREAMS', 'room:7', '$'], 'ERR syntax error'],
  ])('%j fails as a whole', (args, error) => {
    const follower = new HistoryBed().follower()
    expect(follower.send('XSUBSCRIBE', ...args)).toEqual([error])
    expect(follower.client.client.subscriptions.any).toBe(false)
  })

  test('needs RESP3 for as long as it lasts, and no transaction', () => {
    const bed = new HistoryBed()
    const follow = ['XSUBSCRIBE', 'STREAMS', 'room:7', '$']
    expect(bed.core.connect().send(...follow)).toBe('-ERR XSUBSCRIBE needs RESP3\r\n')
    const follower = bed.follower()
    follower.send('MULTI')
    expect(follower.send(...follow)).toEqual(['ERR XSUBSCRIBE is not allowed inside MULTI'])
    follower.send('DISCARD')
    follower.send(...follow)
    expect(follower.send('HELLO', '2')).toEqual([expect.stringMatching(/^ERR XSUBSCRIBE needs/)])
  })

  test('only confirms a channel that is held, and ends with XUNSUBSCRIBE', () => {
    const bed = new HistoryBed()
    bed.publish('room:7', 'a')
    const follower = bed.follower()
    follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', '$')
    expect(follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', '0')).toEqual(['xsubscribe room:7 1'])
    expect(follower.send('XUNSUBSCRIBE')).toEqual(['xunsubscribe room:7 0'])
    expect(bed.publish('room:7', 'b')).toBe(':0\r\n')
    expect(follower.read()).toEqual([])
  })

  test('authorizes each channel on its own', () => {
    const bed = new HistoryBed()
    bed.core.setUser('two', 'on nopass (&room:7 +@stream) (&room:8 +@stream)')
    const follower = bed.follower()
    follower.send('AUTH', 'two', 'x')
    expect(follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', 'room:9', '$', '$')).toEqual([
      'NOPERM No permissions to access a channel',
    ])
    expect(follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', 'room:8', '$', '$')).toHaveLength(3)
  })

  test('refreshes the position of a quiet channel with PING, if it has moved', () => {
    const bed = new HistoryBed()
    const follower = bed.follower()
    follower.send('XSUBSCRIBE', 'STREAMS', 'room:7', '$')
    expect(follower.send('PING')).toEqual(['PONG'])
    bed.publish('room:8', 'elsewhere')
    expect(follower.send('PING')).toEqual(['PONG', 'xposition 1'])
  })
})
