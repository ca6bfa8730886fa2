// The entry point `respcast/backend`. It needs only `fetch`, Web Crypto and jose.

import { methodsOf, type OperationMethods } from '../../shared/operations/methods.ts'
import { withParts } from './batching/parts.ts'
import { templatesOf } from './channels/template.ts'
import { withChannels } from './channels/payloads.ts'
import { checkSetupOnce } from './channels/setup-check.ts'
import type { AnyChannels, WithChannels } from './channels/types.ts'
import { wallMs } from '../../shared/base/clock.ts'
import { consumeMethod, type ConsumeMethod } from './consume.ts'
import { emitMethod, type EmitMethod } from './emit.ts'
import { hookMethod, type HookMethod } from './hook.ts'
import { IssueClock } from './issue-clock.ts'
import { largerLimitOf } from './large-tokens.ts'
import {
  checkSettings,
  connectionOf,
  signatureKeysOf,
  signingOf,
  type BackendOptions,
  type Connection,
} from './settings.ts'
import { snapshotMethod, type SnapshotMethod } from './snapshot.ts'
import { tokenIssuer } from './token-issuer.ts'
import { tokenRouteMethod } from './token-route/route.ts'
import type { TokenMethod, TokenRouteMethod } from './token.ts'
import { Transport } from './transport.ts'

export type { AsJson } from '../../shared/base/json.ts'
export type { Anonymous, NamedEvent } from '../../shared/protocol/named-events.ts'
export { BackendError } from '../../shared/operations/error.ts'
export type { Member } from '../../shared/operations/listing.ts'
export type { BatchMessage, CallOptions, PublishOptions } from '../../shared/operations/methods.ts'
export type { KeptMessage } from '../../shared/operations/reading.ts'
export type { InputOf, OperationName, ResultOf } from '../../shared/operations/table.ts'
export type { PublishHookAnswer } from '../../shared/protocol/hook/publish-hook.ts'
export { defineChannels, payload } from './channels/define.ts'
export type {
  AnyChannels,
  ChannelCheck,
  ChannelDeclaration,
  ChannelDefinition,
  ChannelRoute,
  ChannelRouteOptions,
  Channels,
  CheckContext,
  WithChannels,
} from './channels/types.ts'
export type { ConsumeOptions, Gap } from './consume.ts'
export type { EmitOptions } from './emit.ts'
export type { HookFunction, HookMessage } from './hook-call.ts'
export type { HookHandler, HookOptions, HookRoute } from './hook.ts'
export { createOutbox } from './outbox.ts'
export type { ChannelOutboxMethods, Outbox, OutboxMethods, OutboxOptions } from './outbox.ts'
export type { BackendOptions, JwtOptions } from './settings.ts'
export { sharedLoad } from './shared-load.ts'
export type { Snapshot } from '../../shared/protocol/snapshot.ts'
export type { Schema } from '../../shared/base/standard-schema.ts'
export type { Grants, TokenRoute, TokenRouteOptions } from './token.ts'

/** The backend API. It has no connection to close, and its methods can be destructured. */
export interface Backend extends OperationMethods {
  /** Publishes a named event to one channel or several. */
  emit: EmitMethod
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

/** Makes a client of the backend API. This overload comes first for options of the type `any`. */
export function createBackend(options?: BackendOptions & { readonly channels?: undefined }): Backend
/** With `channels`, publishing is typed and validated, and `tokenRoute` runs their callbacks. */
export function createBackend<Of extends AnyChannels>(
  options: BackendOptions & { readonly channels: Of },
): WithChannels<Backend, Of>
/**
 * Makes a client of the backend API. It sends nothing, and reads no environment variable, until you use it.
 *
 * @throws {BackendError} `CONFIG` for an unknown option, or one of the wrong type.
 */
export function createBackend(options?: BackendOptions): Backend
export function createBackend(options: BackendOptions & { channels?: unknown } = {}): object {
  checkSettings(options)
  const templates = options.channels === undefined ? undefined : templatesOf(options.channels)
  const warn = (text: string, detail?: unknown): void =>
    console.warn(...(detail === undefined ? [`respcast: ${text}`] : [`respcast: ${text}:`, detail]))
  const report = (error: unknown): void => warn('a message was not published', error)
  const used = (): void => templates && checkSetupOnce(templates, backend, warn)
  const methodsWith = (changes?: Partial<Connection>): OperationMethods => {
    let transport: Transport | undefined
    return methodsOf(
      withParts((...call) => {
        used()
        return (transport ??= new Transport({ ...connectionOf(options), ...changes })).invoke(
          ...call,
        )
      }),
      () => issueClock.cutoffMs(),
    )
  }
  const methods = methodsWith()
  // Applications rarely await an event, and rely on its order across channels. So one batch is in flight at a time.
  const publishEvent = methodsWith({ concurrency: 1, autoBatch: true }).publish
  const issuer = tokenIssuer(
    () => {
      used()
      return signingOf(options)
    },
    issueClock,
    largerLimitOf(methods.explain),
  )
  const backend: Backend = {
    ...methods,
    emit: emitMethod(publishEvent, report),
    token: issuer.token,
    tokenRoute: tokenRouteMethod({ issuer, warn, templates }),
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
  return templates ? withChannels(backend, templates, report, publishEvent) : backend
}
