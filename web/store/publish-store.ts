import { utf8Text } from '../../shared/bytes.ts'
import { bytesOf } from '../client/arguments.ts'
import type { RespcastClient } from '../client/client.ts'
import { reasonIn, type RespcastError } from '../client/errors.ts'
import type { PublishOptions } from '../client/publishing/message.ts'
import type { Bytes } from '../client/types.ts'
import type { AnyClient } from './channel-store.ts'
import { publishText } from './error-text.ts'
import { warnOfSetup } from './setup-warning.ts'
import type { Store } from './store.ts'

/** Long enough for a reconnect, and short enough for a person who waits at a form. */
const TIMEOUT_MS = 10_000

/** The means to publish to one channel, as components see it. */
export interface PublishSnapshot<Data = unknown> {
  /** Publishes, by default with `retry` for up to 10 seconds. Resolves to true once the server has the message, and never rejects. */
  readonly publish: (data: Data, options?: PublishOptions) => Promise<boolean>
  /** Why a publish failed, as text for people. The next call clears it. */
  readonly error: string | undefined
  /** What the client threw for `error`. */
  readonly cause: unknown
  /** True while any call waits for its outcome. */
  readonly pending: boolean
}

/** @param name Undefined or null: not known yet, so a publish fails. */
export function publishStore<Data>(
  client: AnyClient,
  name: Bytes | null | undefined,
): Store<PublishSnapshot<Data>> {
  const listeners = new Set<() => void>()
  let state: PublishSnapshot<Data> = { publish, error: undefined, cause: undefined, pending: false }
  let calls = 0

  function change(next: Partial<PublishSnapshot<Data>>): void {
    state = { ...state, ...next, pending: calls > 0 }
    for (const listener of listeners) listener()
  }

  async function publish(data: Data, options?: PublishOptions): Promise<boolean> {
    let outcome: Partial<PublishSnapshot<Data>> = {}
    calls++
    change({ error: undefined, cause: undefined })
    try {
      if (name === null || name === undefined)
        throw new TypeError('Cannot publish: the channel has no name yet')
      const settings = { retry: true, timeoutMs: TIMEOUT_MS, ...options }
      await (client as RespcastClient<Record<string, unknown>>).publish(name, data, settings)
      return true
    } catch (cause) {
      if (options?.signal?.aborted) return false
      // A bug, such as data that the codec cannot encode, which the text for people would hide.
      if (!('code' in Object(cause))) console.error(cause)
      if (name) warnOfDenial(client, name, cause)
      outcome = { error: publishText(cause, client.state), cause }
      return false
    } finally {
      calls--
      change(outcome)
    }
  }

  return {
    snapshot: () => state,
    subscribe: (listener) => {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}

function warnOfDenial(client: AnyClient, name: Bytes, cause: unknown): void {
  const { prefix: code, message = '' } = Object(cause) as Partial<RespcastError>
  if (code !== 'NOPERM' || reasonIn(message)) return
  const nameBytes = bytesOf(name, 'A channel')
  const denial = { kind: 'channel', name: utf8Text(nameBytes), nameBytes, code, message } as const
  void warnOfSetup(client as RespcastClient, { ...denial, publish: true })
}
