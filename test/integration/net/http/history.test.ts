import { describe, expect, test } from 'vitest'
import { systemClock, type Clock } from '../../../../server/foundation/base/clock.ts'
import { formatPosition } from '../../../../shared/protocol/position.ts'
import { openEvents, type EventSource } from '../../../support/wire/event-source.ts'
import { FakeClock } from '../../../support/core/fake-clock.ts'
import { HttpClient } from '../../../support/wire/http-client.ts'
import { eventually, opener } from '../../../support/wire/opened.ts'
import type { TestGateway } from '../../../support/server.ts'
import type { Directives } from '../../../support/core/settings.ts'

const open = opener()

interface Bed {
  readonly server: TestGateway
  readonly http: HttpClient
  /** The position with this number. */
  readonly at: (number: number) => string
  /** Publishes `<channel> <payload>` for each. */
  readonly publish: (...messages: string[]) => Promise<void>
  readonly stream: (query: string, headers?: Record<string, string>) => Promise<EventSource>
}

async function bed(directives: Directives = {}, clock: Clock = systemClock): Promise<Bed> {
  const server = await open.server({
    clock,
    directives: { history: [['room:*', 'count', '3', 'sender', 'yes'], ['big:*']], ...directives },
  })
  const token = await server.mint('42', { channels: ['room:*', 'big:*', 'new*'] })
  const authorization = `Bearer ${token}`
  const http = new HttpClient(server.httpPort, { authorization })
  open.onEnd(() => http.close())
  return {
    server,
    http,
    at: (number) => formatPosition({ ...server.core.history.head, number }),
    publish: async (...messages) => {
      for (const message of messages) {
        const [channel = '', payload = ''] = message.split(' ')
        await server.core.publish('channel', Buffer.from(channel), Buffer.from(payload))
      }
    },
    stream: async (query, headers) => {
      const path = `/events?${query}`
      const source = await openEvents(server.httpPort, path, { authorization, ...headers })
      open.onEnd(() => source.destroy())
      return source
    },
  }
}

/** The payloads and gaps of a stream that has caught up with a position. */
async function replayOf(source: EventSource, position: string): Promise<string[]> {
  const isThere = (): boolean => source.text.endsWith(`data: {"position":"${position}"}\n\n`)
  await eventually('the position', isThere)
  return source.events.flatMap(({ event, data }) => {
    const { channel, payload } = data as Record<string, string>
    return event === 'gap' ? [`gap ${channel}`] : (payload ?? [])
  })
}

function payloadsOf(json: unknown): string[] {
  return (json as { messages: { payload: string }[] }).messages.map(({ payload }) => payload)
}

describe('GET /events?follow', () => {
  test('confirms, then sends the position and live messages with ids', async () => {
    const { stream, http, at } = await bed()
    const source = await stream('follow=room:7&channel=news')
    expect((await source.take(4)).slice(1)).toEqual([
      { event: 'subscribed', data: { channel: 'news' } },
      { event: 'subscribed', data: { follow: 'room:7' } },
      { event: 'position', data: { position: at(0) } },
    ])
    await http.post('/publish/room:7', 'hi')
    await source.take(1)
    expect(source.text).toContain(
      `\n\nid: ${at(1)}\ndata: {"channel":"room:7","payload":"hi","position":"${at(1)}","sender":"jwt:42"}\n\n`,
    )
  })

  test.each([
    ['', undefined, []],
    ['&after=0', undefined, ['a', 'b', 'c', 'd']],
    ['&after=@1', undefined, ['b', 'c', 'd']],
    ['&last=1', undefined, ['c', 'd']],
    ['&last=2&latest', undefined, ['c', 'd']],
    ['&after=0', '@2', ['c', 'd']],
    ['&last=2', '@3', ['d']],
    ['&lastEventId=@2', undefined, ['c', 'd']],
    ['&after=0&evs_last_event_id=@2', undefined, ['c', 'd']],
    ['&last=2&lastEventId=@3', undefined, ['d']],
    ['&lastEventId=@1&evs_last_event_id=%', '@3', ['d']],
    ['&lastEventId=@3', '', ['d']],
    ['&lastEventId=@1&lastEventId=@3&evs_last_event_id=@2', undefined, ['d']],
    ['&lastEventId=&evs_last_event_id=@3', undefined, ['d']],
    ['&last=1&lastEventId=&evs_last_event_id', undefined, ['c', 'd']],
    ['&after=1-1', undefined, ['gap room:7', 'gap room:8']],
    ['&starts=@1,@4', undefined, ['c']],
    ['&starts=last:2,latest:0', undefined, ['a', 'c', 'd']],
  ])('with %j and Last-Event-ID %j replays %j', async (query, id, expected) => {
    const { stream, publish, at } = await bed()
    await publish('room:7 a', 'room:8 b', 'room:7 c', 'room:8 d')
    const filled = (text: string): string => text.replace(/@(\d)/g, (_, n) => at(Number(n)))
    const headers = id === undefined ? {} : { 'last-event-id': filled(id) }
    const source = await stream(`follow=room:7&follow=room:8${filled(query)}`, headers)
    await source.take(3 + expected.length)
    expect(await replayOf(source, at(4))).toEqual(expected)
  })

  test.each(['after=0&time', 'starts=0&time=123', 'last=1&latest&time'])(
    'adds the recorded time with %s',
    async (query) => {
      const clock = new FakeClock(Date.now())
      const { stream, publish, at } = await bed({}, clock)
      const message = (payload: string, number: number): object => {
        const time = clock.wallMs()
        return { channel: 'room:7', payload, position: at(number), sender: null, time }
      }
      await publish('room:7 a')
      const replayed = message('a', 1)
      clock.advance(5)
      const source = await stream(`follow=room:7&${query}`)
      expect((await source.take(4))[2]?.data).toEqual(replayed)
      await publish('room:7 b')
      expect((await source.take(1))[0]?.data).toEqual(message('b', 2))
    },
  )

  test('replays more than the socket takes at once', async () => {
    const { stream, publish, at } = await bed()
    const payloads = Array.from({ length: 90 }, (_, index) => `${index}`.padEnd(10_000, '.'))
    await publish(...payloads.map((payload) => `big:1 ${payload}`))
    expect(await replayOf(await stream('follow=big:1&after=0'), at(90))).toEqual(payloads)
  })

  test.each([
    ['follow=n%65ws%C3%A9', 404, 'NOHISTORY', /^no history rule matches 'news(é|\\xc3\\xa9)'$/],
    ['follow=room:7&follow=other', 403, 'NOPERM', /channel/],
    ['follow=room:7&after=soon', 400, 'ERR', /^Invalid stream ID/],
    ['follow=room:7&after=0&last=1', 400, 'BADREQUEST', /^after cannot be combined with last$/],
    ['follow=room:7&last=-1', 400, 'BADREQUEST', /^last must be a non-negative integer$/],
    ['follow=room:7&last=1&last=2', 400, 'BADREQUEST', /^last may occur only once$/],
    ['follow=room:7&latest=no', 400, 'BADREQUEST', /^latest takes no value$/],
    ['follow=room:7&starts=0,0', 400, 'BADREQUEST', /^starts needs one entry for each follow$/],
    ['follow=room:7&starts=0&latest', 400, 'BADREQUEST', /^starts cannot be combined/],
    ['follow=room:7&starts=0&lastEventId=0', 400, 'BADREQUEST', /^starts cannot be combined/],
    ['follow=room:7&lastEventId=soon', 400, 'ERR', /^Invalid stream ID/],
    ['follow=room:7&lastEventId=%', 400, 'BADREQUEST', /^invalid percent-encoding in lastEventId$/],
    ['follow=%', 400, 'BADREQUEST', /^invalid percent-encoding in follow$/],
  ])('rejects %s with %d %s', async (query, status, code, message) => {
    const { server, http } = await bed()
    const answer = await http.send(`/events?${query}`)
    expect(answer).toMatchObject({
      status,
      json: { error: { code, message: expect.stringMatching(message) as string } },
    })
    await eventually('no client is left', () => [...server.core.clients.all()].length === 0)
  })

  test('ignores Last-Event-ID on a stream that follows nothing', async () => {
    const { stream } = await bed()
    expect((await stream('channel=room:7&after=x', { 'last-event-id': 'x' })).status).toBe(200)
    expect((await stream('channel=room:7&lastEventId=%')).status).toBe(200)
  })
})

describe('GET /history', () => {
  test('returns messages newest first, with a position from which nothing is missed', async () => {
    const { server, http, publish, stream, at } = await bed()
    await publish('room:7 a')
    await http.post('/publish/room:7', Buffer.from([255]))
    await publish('room:8 other')
    const answer = await http.send('/history/room:7')
    expect(answer.headers['cache-control']).toBe('no-store')
    expect(answer.json).toEqual({
      position: at(3),
      messages: [
        { channel: 'room:7', b64payload: '/w==', position: at(2), sender: 'jwt:42' },
        { channel: 'room:7', payload: 'a', position: at(1), sender: null },
      ],
    })
    expect((await http.send('/history')).json).toEqual({ position: at(3) })
    await eventually(
      'only the publisher is left',
      () => [...server.core.clients.all()].length === 1,
    )
    await publish('room:7 b')
    expect(await replayOf(await stream(`follow=room:7&after=${at(3)}`), at(4))).toEqual(['b'])
  })

  test('pages, and takes the bounds of XRANGE', async () => {
    const { http, publish, at } = await bed()
    await publish('room:7 a', 'room:7 b', 'room:7 c')
    const read = async (query: string): Promise<string[]> =>
      payloadsOf((await http.send(`/history/room:7?${query}`)).json)
    expect(await read('count=2')).toEqual(['c', 'b'])
    expect(await read(`count=2&before=${at(2)}`)).toEqual(['a'])
    expect(await read('count=0')).toEqual([])
    expect(await read(`start=(${at(1)}&order=asc`)).toEqual(['b', 'c'])
    expect(await read(`end=${at(2)}`)).toEqual(['b', 'a'])
  })

  test('adds times, and with strict confirms a whole range or answers 410', async () => {
    const clock = new FakeClock(Date.now())
    const { http, publish, at } = await bed({}, clock)
    await publish('room:7 a', 'room:7 b', 'room:7 c')
    await http.post('/publish/room:7', 'd')
    const read = (query: string) => http.send(`/history/room:7?${query}`)
    const d = { channel: 'room:7', payload: 'd', position: at(4), sender: 'jwt:42' }
    expect((await read('count=1&time')).json).toEqual({
      position: at(4),
      messages: [{ ...d, time: clock.wallMs() }],
    })
    expect((await read(`count=1&start=(${at(1)}&strict`)).json).toEqual({
      position: at(4),
      strict: true,
      messages: [d],
    })
    expect(payloadsOf((await read(`start=(${at(0)}`)).json)).toEqual(['d', 'c', 'b'])
    expect(await read(`start=(${at(0)}&order=asc&strict`)).toMatchObject({
      status: 410,
      json: { error: { code: 'GAP', message: 'messages in this range are missing' } },
    })
  })

  test('returns a large page whole', async () => {
    const { http, publish } = await bed()
    const payloads = Array.from({ length: 90 }, (_, index) => `${index}`.padEnd(10_000, '.'))
    await publish(...payloads.map((payload) => `big:1 ${payload}`))
    expect(payloadsOf((await http.send('/history/big:1?order=asc')).json)).toEqual(payloads)
  })

  test('takes channels of any bytes', async () => {
    const { http } = await bed()
    await http.post('/publish/room:a/%FF', 'x')
    expect((await http.send('/history/room:a/%FF')).json).toMatchObject({
      messages: [{ b64channel: btoa('room:a/\xff'), payload: 'x' }],
    })
  })

  test.each([
    ['news', {}, 404, 'NOHISTORY'],
    ['other', {}, 403, 'NOPERM'],
    ['room:7', { authorization: '' }, 401, 'NOAUTH'],
    ['room:7', { authorization: 'Bearer no' }, 401, 'WRONGPASS'],
    ['room:7', { origin: 'https://other.test' }, 403, 'FORBIDDEN'],
    ['room:7?before=soon', {}, 400, 'ERR'],
    ['room:7?before=1&end=1', {}, 400, 'BADREQUEST'],
    ['room:7?count=1.5', {}, 400, 'BADREQUEST'],
    ['room:7?order=up', {}, 400, 'BADREQUEST'],
    ['room:7?strict=false', {}, 400, 'BADREQUEST'],
    ['', {}, 400, 'BADREQUEST'],
  ])('rejects /history/%s with %j: %d %s', async (path, headers, status, code) => {
    const { server, http } = await bed()
    const answer = await http.send(`/history/${path}`, { headers })
    expect(answer).toMatchObject({ status, json: { error: { code } } })
    await eventually('no client is left', () => [...server.core.clients.all()].length === 0)
  })

  test('lets an allowed origin read it, and send Last-Event-ID to a stream', async () => {
    const { http } = await bed({ 'ws-allowed-origins': 'https://app.test' })
    const headers = { origin: 'https://app.test' }
    const answer = await http.send('/history/room:7', { headers })
    expect(answer.headers['access-control-allow-origin']).toBe(headers.origin)
    for (const path of ['/history/room:7', '/history', '/events']) {
      const preflight = await http.send(path, { method: 'OPTIONS', headers })
      expect(preflight.status).toBe(204)
      expect(preflight.headers['access-control-allow-headers']).toContain('last-event-id')
    }
  })

  test.each(['ip', 'user'])('is limited by http-publish-rate-per-%s', async (by) => {
    const { http } = await bed({ [`http-publish-rate-per-${by}`]: '1' })
    const answers = await Promise.all(
      Array.from({ length: 30 }, () => http.send('/history/room:7')),
    )
    expect(answers[0]?.status).toBe(200)
    expect(answers.find(({ status }) => status === 429)?.json).toEqual({
      error: { code: 'TOOFAST', message: 'too many history requests' },
    })
  })

  test('is moved and turned off by http-history-path', async () => {
    const moved = await bed({ 'http-history-path': '/past' })
    expect((await moved.http.send('/past/room:7')).status).toBe(200)
    expect((await moved.http.send('/history/room:7')).status).toBe(404)
    const off = await bed({ 'http-history-path': '' })
    expect((await off.http.send('/history/room:7')).status).toBe(404)
  })
})
