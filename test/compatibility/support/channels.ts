import type { Floors } from './floors.ts'
import type { Server } from './server.ts'

/** A kept message, as XRANGE returns it. */
export type KeptMessage = readonly [
  position: string,
  fields: readonly ['payload', string] | readonly ['payload', string, 'sender', string],
]

/** The members of a room, by user. */
export type Members = Readonly<Record<string, readonly [info: string | null, state: string | null]>>

/** `channels.json` of a gateway: the history and presence that the release reported before it stopped. */
export interface RecordedChannels {
  /** The time at which `upstream.json` was written. */
  readonly dumpedAtMs: number
  /** The newest position. */
  readonly position: string
  readonly history: Readonly<Record<string, readonly KeptMessage[]>>
  readonly presence: Readonly<Record<string, Members>>
  /** Of expired channels. Absent if the release does not remove them. */
  readonly floors?: Floors | undefined
}

/** Reads the kept messages of channels. */
export async function historyOf(
  server: Server,
  channels: readonly string[],
): Promise<RecordedChannels['history']> {
  const history: Record<string, readonly KeptMessage[]> = {}
  for (const channel of channels) {
    history[channel] = (await server.run('XRANGE', channel, '-', '+')) as readonly KeptMessage[]
  }
  return history
}

/** Reads the members of rooms with PRESENCE SCAN. */
export async function presenceOf(
  server: Server,
  rooms: readonly string[],
): Promise<RecordedChannels['presence']> {
  const presence: Record<string, Members> = {}
  for (const room of rooms) {
    const members: Record<string, Members[string]> = {}
    let cursor = '0'
    do {
      const reply = await server.run('PRESENCE', 'SCAN', room, cursor)
      const [next, page] = reply as readonly [string, readonly (string | Members[string])[]]
      for (let at = 0; at < page.length; at += 2) {
        members[page[at] as string] = page[at + 1] as Members[string]
      }
      cursor = next
    } while (cursor !== '0')
    presence[room] = members
  }
  return presence
}
