import { parsePosition } from '../../../shared/protocol/position.ts'
import type {
  MessageHandler,
  ReplyError,
  RespcastClient,
  SubscribeOptions,
  Subscription,
} from '../../client/index.ts'
import { comparePositions } from '../../../shared/protocol/position-text.ts'
import { entriesOf } from '../../client/subscription/history.ts'
import type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'

/** A message that is too large for the client ends every replay with a gap. */
const MAX_FAILED_REPLAYS = 3

/** The result of `connect`, with any codec and channel types. */
export interface StreamClient extends Pick<RespcastClient, 'call' | 'on' | 'state'> {
  subscribe(
    channel: string,
    handler: MessageHandler<unknown>,
    options: SubscribeOptions,
  ): Subscription<unknown>
}

/** Callbacks of {@link KeptMessages}. */
interface KeptMessagesListener {
  message(text: string): void
  /** A replay follows. */
  gap(): void
  /** All that the history still has was delivered. @param isTruncated The server skipped a later message, as one that is too large. */
  replayed(isTruncated: boolean): void
  /** The history cannot be replayed. */
  unreadable(): void
  denied(code: string, message: string): void
}

/**
 * Follows a channel from a handle's position, and delivers every message that the server has at least once.
 *
 * A gap skips the kept messages too, so it starts a replay. That is a new subscription, because a role or a plugin may not offer `XRANGE`.
 */
export class KeptMessages {
  readonly #client: StreamClient
  readonly #handle: StreamHandle
  readonly #signal: AbortSignal
  readonly #listener: KeptMessagesListener
  #subscription: Subscription<unknown>
  /** Replays since a subscription last caught up. */
  #replays = 0
  /** The position of the last message of the subscription. */
  #newest: string | undefined

  constructor(
    client: StreamClient,
    handle: StreamHandle,
    signal: AbortSignal,
    listener: KeptMessagesListener,
  ) {
    this.#client = client
    this.#handle = handle
    this.#signal = signal
    this.#listener = listener
    this.#subscription = this.#subscribe(handle.position)
  }

  /** Reports whether the server confirms that the newest message was delivered. A live status alone may hide a dead link. */
  async isCurrent(): Promise<boolean> {
    const subscription = this.#subscription
    if (subscription.status !== 'live') return false
    const isCurrent = await hasNewest(this.#client, subscription)
    return isCurrent && subscription === this.#subscription
  }

  #subscribe(from: string): Subscription<unknown> {
    const { channel, position } = this.#handle
    const listener = this.#listener
    const receive: MessageHandler<unknown> = (message) => {
      this.#newest = message.position
      if (!message.position || comparePositions(message.position, position) > 0)
        listener.message(message.text())
    }
    return this.#client.subscribe(channel, receive, {
      codec: 'bytes',
      from,
      signal: this.#signal,
      on: {
        // The frames' numbers show whether a gap among the kept ones has taken any.
        gap: ({ replayed }) => replayed ?? this.#replay(),
        caughtUp: () => {
          if (this.#replays > 0) void this.#finishReplay()
          this.#replays = 0
        },
        denied: ({ code, message }) => listener.denied(code, message),
      },
    })
  }

  #replay(): void {
    if (this.#replays++ === MAX_FAILED_REPLAYS) return this.#listener.unreadable()
    void this.#subscription.unsubscribe()
    this.#listener.gap()
    this.#newest = undefined
    this.#subscription = this.#subscribe('start')
  }

  async #finishReplay(): Promise<void> {
    const [subscription, newest] = [this.#subscription, this.#newest]
    const isTruncated =
      newest !== undefined && (await isLostAfter(this.#client, subscription, newest))
    if (subscription === this.#subscription && !this.#signal.aborted)
      this.#listener.replayed(isTruncated && newest === this.#newest)
  }
}

/** Reports whether a message after a kept one is certainly lost. Between two epochs, the server does not know. */
async function isLostAfter(
  client: StreamClient,
  subscription: Subscription<unknown>,
  position: string,
): Promise<boolean> {
  if (parsePosition(position)?.epoch !== parsePosition(subscription.position ?? '')?.epoch)
    return false
  try {
    await client.call('XRANGE', subscription.name, `(${position}`, '+', 'COUNT', '1', 'STRICT')
    return false
  } catch (error) {
    return (error as Partial<ReplyError>).prefix === 'GAP'
  }
}

async function hasNewest(
  client: StreamClient,
  subscription: Subscription<unknown>,
): Promise<boolean> {
  try {
    const reply = await client.call('XREVRANGE', subscription.name, '+', '-', 'COUNT', '1')
    const [newest] = entriesOf(new Uint8Array(), reply)
    return !newest || comparePositions(newest.position, subscription.position ?? '0') <= 0
  } catch (error) {
    // A permanent error, as for a role without XREVRANGE, still shows that the server is there.
    const { code, retry } = error as Partial<ReplyError>
    return code === 'ERR_REPLY' && !retry
  }
}
