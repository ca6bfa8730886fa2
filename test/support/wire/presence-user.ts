import { onTestFinished } from 'vitest'
import { openEvents, type EventSource } from './event-source.ts'
import { HttpClient } from './http-client.ts'
import { tokenOf } from '../upstream/real-fleet.ts'

/** A user of the HTTP API who may join `room:*` and `news`. Its connections end with the test. */
export async function userOf(port: number, sub: string, grants: object = {}) {
  const names = ['room:*', 'news']
  const token = await tokenOf(sub, 0, { channels: names, presence: names, ...grants })
  const headers = { authorization: `Bearer ${token}` }
  const http = new HttpClient(port, headers)
  onTestFinished(() => http.close())
  const stream = async (query: string): Promise<EventSource> => {
    const source = await openEvents(port, `/events?${query}`, headers)
    onTestFinished(() => source.destroy())
    return source
  }
  return { headers, http, stream }
}

/** The data of the `presence` events so far. */
export function presenceOf(source: EventSource): unknown[] {
  return source.events.flatMap(({ event, data }) => (event === 'presence' ? [data] : []))
}
