import { fromByteString } from '../foundation/base/byte-string.ts'
import { jsonField } from '../core/delivery/event.ts'
import { Segment } from '../core/delivery/segment.ts'
import type { Encoding } from '../core/pubsub/subscriber.ts'
import { bulkText } from '../core/resp/push.ts'
import type { Profile } from './store.ts'

type Members = ReadonlyMap<string, Profile | undefined>

/** One `presence` push, encoded once for all watchers of the same encoding. As a segment it can be dropped by a revocation. */
export class PresenceFrame {
  readonly #room: string
  readonly #type: 'snapshot' | 'change' | 'count'
  readonly #count: number
  readonly #members: Members
  #push: Segment | undefined
  #event: Segment | undefined

  /** @param members An undefined profile is a user who has left. It is read when the frame is first used. */
  constructor(
    room: string,
    type: 'snapshot' | 'change' | 'count',
    count: number,
    members?: Members,
  ) {
    this.#room = room
    this.#type = type
    this.#count = count
    this.#members = members ?? new Map()
  }

  segment(encoding: Encoding): Segment {
    if (encoding === 'events') return (this.#event ??= this.#segmentOf(this.#encodeEvent()))
    return (this.#push ??= this.#segmentOf(this.#encodePush()))
  }

  #segmentOf(frame: Buffer | string): Segment {
    const segment = new Segment('presence', this.#room)
    segment.appendWhole(frame, undefined, Infinity)
    return segment
  }

  #encodePush(): string {
    const head = ['presence', this.#room, this.#type].map(bulkText).join('')
    let text = `>5\r\n${head}:${this.#count}\r\n%${this.#members.size}\r\n`
    for (const [user, profile] of this.#members) {
      text += bulkText(user)
      text += profile ? `*2\r\n${bulkText(profile.info)}${bulkText(profile.state)}` : '_\r\n'
    }
    return text
  }

  #encodeEvent(): Buffer {
    const members = [...this.#members].map(
      ([user, profile]) =>
        `${JSON.stringify(fromByteString(user))}:${profile ? profileJson(profile) : 'null'}`,
    )
    const room = jsonField('channel', Buffer.from(this.#room, 'latin1'))
    const data = `{${room},"type":"${this.#type}","count":${this.#count},"members":{${members.join(',')}}}`
    return Buffer.from(`event: presence\ndata: ${data}\n\n`)
  }
}

/** Both values are strings, as in the push. */
function profileJson({ info, state }: Profile): string {
  const field = (name: string, value: string | undefined): string =>
    value === undefined ? `"${name}":null` : jsonField(name, Buffer.from(value, 'latin1'))
  return `{${field('info', info)},${field('state', state)}}`
}
