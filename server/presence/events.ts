import { toByteString } from '../foundation/base/byte-string.ts'
import type { Clock, Timer } from '../foundation/base/clock.ts'
import type { PeerLog } from '../foundation/base/log.ts'
import type { Scheduler } from '../foundation/base/scheduler.ts'
import { type Broker, PUBLISH_DENIED } from '../fleet/broker/broker.ts'
import type { Client } from '../access/client/client.ts'
import type { Settings } from '../foundation/config/settings.ts'
import { jsonField } from '../core/delivery/event.ts'
import { payloadOf } from '../core/delivery/segment.ts'
import type { ErrorLine } from '../core/resp/reply-writer.ts'
import { EVENT_FEED, EVENT_PREFIX } from '../../shared/protocol/event-channels.ts'
import type { SessionChange } from '../access/token/session/sessions.ts'

/** A denied event is sent again this often, because an unready gateway may get no other event to find out with. */
const RETRY_MS = 1_000

interface EventParts {
  readonly clock: Clock
  readonly broker: Pick<Broker, 'publish' | 'isFull'>
  readonly config: Settings
  readonly peerLog: PeerLog
  readonly scheduler: Scheduler
}

/** Publishes the classes of `notify-events` as ordinary messages. With an upstream, its scripts publish the events of rooms. */
export class Events {
  readonly hasMembers: boolean
  readonly hasOccupancy: boolean
  readonly hasSessions: boolean
  readonly hasFeed: boolean
  readonly #parts: EventParts
  /** Set from a denied event until the upstream answers its repetition otherwise. */
  #retry: Timer | undefined
  #isStopped = false

  constructor(parts: EventParts) {
    const classes = parts.config.list('notify-events')
    this.#parts = parts
    this.hasMembers = classes.includes('members')
    this.hasOccupancy = classes.includes('occupancy')
    this.hasSessions = classes.includes('sessions')
    this.hasFeed = classes.includes('feed')
  }

  get problems(): readonly string[] {
    if (this.#retry === undefined) return []
    return [withEventsRule(`upstream-user: the upstream denied an event on ${EVENT_PREFIX}*`)]
  }

  stop(): void {
    this.#isStopped = true
    this.#retry?.cancel()
  }

  /** Settles when the events so far have been published. */
  flush(): Promise<void> {
    return new Promise((resolve) => this.#parts.scheduler.enqueue('events', resolve))
  }

  /** The error line if a client may not publish to a channel, because backends trust it to come from the server. */
  publishError(channel: string): ErrorLine | undefined {
    if (!(this.hasMembers || this.hasOccupancy || this.hasSessions)) return undefined
    if (!channel.startsWith(EVENT_PREFIX)) return undefined
    return `ERR channels that begin with '${EVENT_PREFIX}' are reserved for events`
  }

  /** @param count The members of the room with this one. */
  joined(room: string, user: string, count: number): void {
    if (this.hasOccupancy && count === 1) this.#ofRoom('occupied', room)
    if (this.hasMembers) this.#ofRoom('join', room, user)
  }

  /** @param count The members of the room without this one. */
  left(room: string, user: string, count: number): void {
    if (this.hasMembers) this.#ofRoom('leave', room, user)
    if (this.hasOccupancy && count === 0) this.#ofRoom('vacated', room)
  }

  /** A refreshed token is the same session, and an HTTP request is none. */
  sessionChanged({ client, before, after }: SessionChange): void {
    if (before?.userName === after?.userName || client.origin.transport === 'http') return
    const reason = client.closeCause?.name ?? 'logged-out'
    if (before) this.#ofSession('disconnect', before.userName, sessionJson(client, reason))
    if (after) this.#ofSession('connect', after.userName, sessionJson(client))
  }

  #ofRoom(type: string, room: string, user?: string): void {
    this.#publish(`${EVENT_PREFIX}${type}:${room}`, user ?? '')
    if (!this.hasFeed) return
    const member = user === undefined ? '' : `,${field('user', user)}`
    this.#publish(EVENT_FEED, `{"type":"${type}",${field('channel', room)}${member}}`)
  }

  #ofSession(type: string, user: string, json: string): void {
    this.#publish(`${EVENT_PREFIX}${type}:${user}`, json)
    if (!this.hasFeed) return
    this.#publish(EVENT_FEED, `{"type":"${type}",${field('user', user)},${json.slice(1)}`)
  }

  /** Later, because the cause may be in the middle of a delivery or a command. */
  #publish(key: string, payload: string): void {
    this.#parts.scheduler.enqueue('events', () => this.#send(key, payload, false))
  }

  #send(key: string, payload: string, isRetry: boolean): void {
    const { broker, clock, peerLog } = this.#parts
    const answered = (isDenied: boolean): void => {
      if (isRetry) this.#retry = undefined
      if (!isDenied || this.#isStopped) return
      this.#retry ??= clock.after(RETRY_MS, () => this.#send(key, payload, true))
    }
    if (broker.isFull) {
      peerLog.warnOfLoss('sessionEvents', () => ({}))
      return answered(isRetry)
    }
    const bytes = payloadOf(Buffer.from(payload, 'latin1'))
    const message = { space: 'channel', key, payload: bytes, sender: undefined } as const
    const answer = broker.publish(message, (later) => answered(later === PUBLISH_DENIED))
    // An immediate error does not come from the upstream, and says nothing about its ACL.
    if (answer !== undefined) answered(isRetry && typeof answer === 'string')
  }
}

/** Adds the missing ACL rule to a problem that names an event channel. */
export function withEventsRule(problem: string): string {
  return problem.includes(EVENT_PREFIX)
    ? `${problem}; notify-events needs &${EVENT_PREFIX}*`
    : problem
}

/** A member of a JSON object. Both the value and the result are byte strings. */
function field(name: string, value: string): string {
  return toByteString(jsonField(name, Buffer.from(value, 'latin1')))
}

function sessionJson({ id, origin }: Client, reason?: string): string {
  return JSON.stringify({ id: String(id), transport: origin.transport, reason })
}
