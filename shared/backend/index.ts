// The entry point `respcast/backend`. It needs only `fetch` and Web Crypto.

import { methodsOf, type OperationMethods } from '../operations/methods.ts'
import { withParts } from './batching/parts.ts'
import { wallMs } from './clock.ts'
import { consumeMethod, type ConsumeMethod } from './consume.ts'
import { hookMethod, type HookMethod } from './hook.ts'
import { IssueClock } from './issue-clock.ts'
import {
  checkSettings,
  connectionOf,
  signatureKeysOf,
  signingOf,
  type BackendOptions,
} from './settings.ts'
import { snapshotMethod, type SnapshotMethod } from './snapshot.ts'
import { tokenMethods, type TokenMethod, type TokenRouteMethod } from './token.ts'
import { Transport } from './transport.ts'

export { BackendError } from '../operations/error.ts'
export type { Member } from '../operations/listing.ts'
export type { BatchMessage, CallOptions, PublishOptions } from '../operations/methods.ts'
export type { KeptMessage } from '../operations/reading.ts'
export type { InputOf, OperationName, ResultOf } from '../operations/table.ts'
export type { PublishHookAnswer } from '../publish-hook.ts'
export type { ConsumeOptions, Gap } from './consume.ts'
export type { HookFunction, HookMessage } from './hook-call.ts'
export type { HookHandler, HookOptions, HookRoute } from './hook.ts'
export type { BackendOptions, JwtOptions } from './settings.ts'
export type { Snapshot } from '../snapshot.ts'
export type { Grants, TokenRouteOptions } from './token.ts'

/** The backend API. It has no connection to close, and its methods can be destructured. */
export interface Backend extends OperationMethods {
  /** Mints a token. If the grants are a function, the issue time is taken before it runs. */
  token: TokenMethod
  /** Makes the route from which a provider fetches its tokens. */
  tokenRoute: TokenRouteMethod
  /** Loads a channel's state, with the position from which a page continues it. */
  snapshot: SnapshotMethod
  /** Makes the HTTP handler of a publish hook. */
  hook: HookMethod
  /** Iterates over the messages of channels with history, across restarts and outages. */
  consume: ConsumeMethod
}

/** Shared, because serverless code makes a backend for each request. */
const issueClock = new IssueClock(wallMs)

/**
 * Makes a client of the backend API. It sends nothing, and reads no environment variable, until you use it.
 *
 * @throws {BackendError} `CONFIG` for an unknown option, or one of the wrong type.
 */
export function createBackend(options: BackendOptions = {}): Backend {
  checkSettings(options)
  let transport: Transport | undefined
  const methods = methodsOf(
    withParts((...call) => (transport ??= new Transport(connectionOf(options))).invoke(...call)),
    () => issueClock.cutoffMs(),
  )
  return {
    ...methods,
    ...tokenMethods(() => signingOf(options), issueClock),
    snapshot: snapshotMethod(methods.position, ({ code, message }) =>
      console.warn(`respcast: a snapshot has no position after ${code} ${message}`),
    ),
    hook: hookMethod(
      () => signatureKeysOf(options),
      (error) => console.error('respcast: the publish hook failed:', error),
    ),
    consume: consumeMethod({
      read: methods.read,
      log: ({ code, message }) =>
        console.warn(`respcast: consume will retry after ${code} ${message}`),
    }),
  }
}
