import { causeOfReply } from '../../../shared/protocol/error-cause.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import type { PublishAnswer } from '../../fleet/broker/broker.ts'
import { payloadOf } from '../../core/delivery/segment.ts'
import type { PublishSpace } from '../../core/pubsub/registry.ts'
import type { Channels } from './channels.ts'
import type { Environment } from './environment.ts'
import type { Routing } from './routing.ts'

/**
 * Publishes from within the process, after those before it if the gateway is starting or the upstream has no room.
 *
 * @returns Receivers, as PUBLISH counts them; within the call on a standalone server. The promise rejects with
 *   `ERR_NOT_PUBLISHED` and the answer of PUBLISH.
 */
export type LocalPublish = (
  space: PublishSpace,
  channel: Buffer,
  payload: Buffer,
) => number | Promise<number>

export function localPublisher(host: Environment & Routing & Channels): LocalPublish {
  const { broker, counters, followers, history, outageNotices, snapshot, startup } = host
  return function publish(space, channel, payload): ReturnType<LocalPublish> {
    if (
      snapshot.isFinal &&
      space === 'channel' &&
      history.rules.match(channel.toString('latin1'))
    ) {
      return Promise.reject(
        new RespcastError('ERR_NOT_PUBLISHED', 'the server has stopped', { causeCode: 'STOPPED' }),
      )
    }
    if (startup.pending) return startup.pending.then(() => publish(space, channel, payload))
    if (broker.isFull) {
      const room = new Promise<void>((resolve) => broker.whenRoom(resolve))
      return room.then(() => publish(space, channel, payload))
    }
    const count = (answer: PublishAnswer): number => {
      if (typeof answer === 'string') {
        const cause = causeOfReply(answer)
        outageNotices.publishFailed(cause)
        throw new RespcastError('ERR_NOT_PUBLISHED', answer, cause)
      }
      counters.messagesPublished++
      return answer
    }
    const message = { space, key: channel.toString('latin1'), payload: payloadOf(payload) }
    followers.expectBurst(message.key)
    let settle: (answer: PublishAnswer) => void = () => {}
    const answer =
      broker.reservedError(space, message.key) ?? broker.publish(message, (later) => settle(later))
    if (typeof answer === 'number') return count(answer)
    return new Promise<PublishAnswer>((resolve) => {
      if (answer === undefined) settle = resolve
      else resolve(answer)
    }).then(count)
  }
}
