import { utf8Text } from '../../../shared/base/bytes.ts'
import type { EmitArguments } from '../../../shared/protocol/named-events.ts'
import { revocationTextIn } from '../../../shared/protocol/texts.ts'
import { bytesOf } from '../../client/arguments.ts'
import type { RespcastClient } from '../../client/client.ts'
import type { RespcastError } from '../../client/errors.ts'
import type { PublishOptions } from '../../client/publishing/message.ts'
import type { Bytes } from '../../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import { onRecovery, publishText, recoveredText } from './error-text.ts'
import { warnOfSetup } from './setup-warning.ts'
import type { Store } from './store.ts'

/** Long enough for a reconnect, and short enough for a person who waits at a form. */
const TIMEOUT_MS = 10_000

const NO_ERROR = { error: undefined, cause: undefined }

/** The means to publish to one channel, as components see it. */
export interface PublishSnapshot<Data = unknown> {
  /** Publishes, by default with `retry` for up to 10 seconds. Resolves to true once the server has the message, and never rejects. */
  readonly publish: (data: Data, options?: PublishOptions) => Promise<boolean>
  /** Why a publish failed, as text for people. The next call clears it, and it stops naming an outage or a mute that has ended. */
  readonly error: string | undefined
  /** What the client threw for `error`. */
  readonly cause: unknown
  /** True while any call without `latest` waits for its outcome. */
  readonly pending: boolean
}

/** The means to send named events to one channel. */
export interface EventSender<Events> {
  /** Sends a named event to the other subscribers. Otherwise the same as `publish`. */
  readonly emit: <Event extends keyof Events & string>(
    event: Event,
    ...args: EmitArguments<Events, Event, PublishOptions>
  ) => Promise<boolean>
}

/** The same for a channel without types. */
type AnyEventSender = EventSender<Record<string, unknown>>

/** @param name Undefined or null: not known yet, so a publish fails. */
export function publishStore<Data>(
  client: AnyClient,
  name: Bytes | null | undefined,
): Store<PublishSnapshot<Data> & AnyEventSender> {
  const listeners = new Set<() => void>()
  const untyped = client as RespcastClient<Record<string, unknown>>
  let state: PublishSnapshot<Data> & AnyEventSender = {
    publish: (data, options) =>
      send((to, settings) => untyped.publish(to, data, settings), options),
    emit: (event: string, data?: unknown, options?: PublishOptions) =>
      send(
        // The client rejects options that are none, such as an acknowledgement.
        (to, settings) =>
          untyped.emit(
            to as string,
            event,
            data,
            typeof (options ?? {}) === 'object' ? settings : options,
          ),
        options,
      ),
    error: undefined,
    cause: undefined,
    pending: false,
  }
  let calls = 0

  function change(next: Partial<PublishSnapshot<Data>>): void {
    const after = { ...state, ...next, pending: calls > 0 }
    const { pending, cause, error } = state
    if (after.pending === pending && after.cause === cause && after.error === error) return
    state = after
    for (const listener of listeners) listener()
  }

  async function send(
    call: (channel: Bytes, settings: PublishOptions) => Promise<number>,
    options?: PublishOptions,
  ): Promise<boolean> {
    let outcome: Partial<PublishSnapshot<Data>> = {}
    // A moving cursor must not render its component, or make an error flicker.
    const isCounted = !options?.latest
    if (isCounted) {
      calls++
      change(NO_ERROR)
    }
    try {
      if (name === null || name === undefined)
        throw new TypeError('Cannot publish: the channel has no name yet')
      const receivers = await call(name, {
        ...(isCounted && { retry: true, timeoutMs: TIMEOUT_MS }),
        ...options,
      })
      if (!isCounted && receivers > 0) outcome = NO_ERROR
      return true
    } catch (cause) {
      if (options?.signal?.aborted) return false
      // The text for people would hide a bug, such as data that the codec cannot encode, or the name of a limit.
      const { code } = Object(cause) as Partial<RespcastError>
      if (code === undefined) console.error(cause)
      else if (code === 'ERR_LIMIT') console.warn(String(cause))
      if (name) warnOfDenial(client, name, cause)
      outcome = { error: publishText(cause, client.state), cause }
      return false
    } finally {
      if (isCounted) calls--
      change(outcome)
    }
  }

  return {
    snapshot: () => state,
    subscribe: (listener) => {
      listeners.add(listener)
      const end = onRecovery(untyped, () => {
        if (state.error) change({ error: recoveredText(state.cause) })
      })
      return () => {
        listeners.delete(listener)
        end()
      }
    },
  }
}

function warnOfDenial(client: AnyClient, name: Bytes, cause: unknown): void {
  const { prefix: code, message = '' } = Object(cause) as Partial<RespcastError>
  if (code !== 'NOPERM' || revocationTextIn(message)) return
  const nameBytes = bytesOf(name, 'A channel')
  const denial = { kind: 'channel', name: utf8Text(nameBytes), nameBytes, code, message } as const
  void warnOfSetup(client as RespcastClient, { ...denial, publish: true })
}
