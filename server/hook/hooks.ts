import type { Template } from '../backend/channels/template.ts'
import { fromByteString, toByteString } from '../foundation/base/byte-string.ts'
import type { Clock } from '../foundation/base/clock.ts'
import { PeerLog, type LineLog } from '../foundation/base/log.ts'
import { hookLinesOf, readHookKeys } from '../foundation/config/hook-settings.ts'
import type { Config } from '../foundation/config/store.ts'
import { HookEndpoint } from './endpoint.ts'
import { Hook, IN_APPLICATION, type HookHandler, type HookParts } from './hook.ts'

/** An application that never gets ready, such as one that uses only the RESP port, holds up messages for this long. */
const REGISTRATION_MS = 5_000

interface HooksParts {
  readonly clock: Clock
  readonly config: Config
  readonly peerLog: PeerLog
  readonly templates?: readonly Template[] | undefined
}

/** The publish hooks of a server: those of `publish-hook`, then those of `app.respcast.onPublish`. */
export class PublishHooks {
  /** Set while an application may still add hooks at its start. Messages of token sessions wait for it. */
  registration: Promise<void> | undefined
  /** The signing keys in effect. */
  keys: readonly Buffer[]
  readonly #all: Hook[] = []
  readonly #endpoints: HookEndpoint[] = []
  readonly #parts: HookParts
  /** The {@link registration} is over, and the application may still be starting. */
  #isOverdue = false
  /** The number of hooks at the end of the list that only validate, if no other matches. */
  #fallbacks = 0

  /** @throws RespcastError `ERR_CONFIG` if the secret is missing or invalid. */
  constructor({ clock, config, templates, peerLog }: HooksParts) {
    const limits = config.cached((now) => ({
      timeoutMs: now.integer('publish-hook-timeout'),
      maxCalls: now.integer('publish-hook-max-calls'),
      maxCallsPerUser: now.integer('publish-hook-max-calls-per-user'),
      maxWaiting: now.integer('publish-hook-max-waiting'),
      hidesUserData: now.boolean('hide-user-data-from-log'),
    }))
    this.#parts = { clock, templates, peerLog, limits }
    this.keys = readHookKeys(config)
    config.onReload(['publish-hook-secret-file'], readHookKeys, (next) => (this.keys = next))
    for (const { pattern, url } of hookLinesOf(config)) {
      const endpoint = new HookEndpoint(url, () => this.keys, clock)
      this.#endpoints.push(endpoint)
      this.add(pattern, url.origin + url.pathname, (message) => endpoint.ask(message))
    }
    for (const { glob, schema } of templates ?? []) {
      if (!schema) continue
      this.#all.push(new Hook(this.#parts, toByteString(glob), IN_APPLICATION, () => undefined))
      this.#fallbacks++
    }
  }

  get all(): readonly Hook[] {
    return this.#all
  }

  /** @param pattern A glob or a declared template, as a byte string. */
  add(pattern: string, target: string, handler: HookHandler): void {
    const hook = new Hook(this.#parts, pattern, target, handler)
    this.#all.splice(this.#all.length - this.#fallbacks, 0, hook)
    if (this.#isOverdue)
      this.#parts.peerLog.write('hookLate', () => ({ hook: fromByteString(pattern) }))
  }

  /** The first hook that matches a channel (byte string). */
  match(channel: string): Hook | undefined {
    for (const hook of this.#all) if (hook.matches(channel)) return hook
    return undefined
  }

  /** Sends the failures of all hooks to another log. */
  logTo(log: LineLog): void {
    this.#parts.peerLog = new PeerLog(log, this.#parts.clock)
  }

  /** Begins the {@link registration}. @returns A function that ends it. With `isOverdue`, later hooks are reported as late. */
  beginRegistration(): (isOverdue?: boolean) => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.registration = promise
    const end = (isOverdue = false): void => {
      timer.cancel()
      this.#isOverdue = isOverdue
      this.registration = undefined
      resolve()
    }
    const timer = this.#parts.clock.after(REGISTRATION_MS, () => end(true))
    return end
  }

  async stop(): Promise<void> {
    for (const hook of this.#all) hook.stop()
    await Promise.all(this.#endpoints.map((endpoint) => endpoint.close()))
  }
}
