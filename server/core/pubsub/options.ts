import type { Clock } from '../../foundation/base/clock.ts'
import type { Config } from '../../foundation/config/store.ts'
import type { Logger } from '../../foundation/base/log.ts'
import { gapPush } from '../resp/push.ts'
import type { DeliveryOptions } from './entry.ts'

/** Interval in which one line of the log stands for all messages that were too large, in ms. */
const LOG_EVERY_MS = 60_000

interface DeliveryHost {
  readonly clock: Clock
  readonly config: Config
  readonly counters: { messagesDelivered: number; messagesTooLargeForWebSocket: number }
  readonly log: Logger
}

/**
 * The settings under which messages are delivered. Deliveries that are too large for WebSockets are counted, and logged once a
 * minute at most.
 *
 * @param dropPattern Called for each pattern that exceeds `ws-pattern-steps`.
 */
export function deliveryOptions(
  { clock, config, counters, log }: DeliveryHost,
  dropPattern: (pattern: string) => void = () => {},
): DeliveryOptions {
  let loggedMs: number | undefined
  let counted = 0
  const onTooLarge = (payloadBytes: number, subscribers: number): void => {
    counters.messagesTooLargeForWebSocket += subscribers
    counted += subscribers
    const nowMs = clock.monotonicMs()
    if (loggedMs !== undefined && nowMs - loggedMs < LOG_EVERY_MS) return
    loggedMs = nowMs
    log.warn(
      { payloadBytes, deliveries: counted, directives: ['ws-max-message-out'] },
      'not delivered to WebSockets: larger than ws-max-message-out',
    )
    counted = 0
  }
  return config.cached((now) => ({
    shareBytes: now.memory('min-string-size-avoid-copy-reply'),
    maxMessageBytes: now.limit('ws-max-message-out'),
    onTooLarge,
    gapOf: (name: string) => gapPush(name, clock.wallMs(), clock.wallMs()),
    counters,
    maxPatternSteps: now.limit('ws-pattern-steps'),
    dropPattern,
  }))
}
