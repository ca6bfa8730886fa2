import type { PublishHook } from '../../../../shared/protocol/hook/publish-hook.ts'
import type { Warn } from '../../../backend/channels/decide.ts'
import type { Template } from '../../../backend/channels/template.ts'
import { throttled } from '../../../backend/throttled.ts'
import { checkHookPattern } from '../../../foundation/config/warnings/rule-warnings.ts'
import { configOf, hasRedisPort } from '../config.ts'
import { EXPECTS_PROXY } from '../expected-proxy.ts'
import { emitWarning } from '../host/log.ts'
import type { EmbeddedOptions } from '../options.ts'
import { DEFAULT_PREFIX } from '../run-on.ts'
import { isDevelopment } from './environment.ts'

const REPLACED =
  'embed() was called again, which replaces the earlier channels and hooks. Call it in one module, and import the result'

/** One call of `embed`, with the hooks that were added to it. */
export class Declaration {
  readonly options: EmbeddedOptions
  /** With its final slash. */
  readonly prefix: string
  /** By pattern. An edit may replace a function while Respcast runs. */
  readonly hooks = new Map<string, PublishHook>()
  /** Logs a problem, unless it has been logged recently. It works while no server runs. A cause is an error, or a text. */
  readonly report: Warn
  readonly #templates: readonly Template[]

  constructor(
    options: EmbeddedOptions,
    templates: readonly Template[],
    hidesUserData: () => boolean | undefined,
  ) {
    this.options = { ...options, [EXPECTS_PROXY]: isDevelopment() } as EmbeddedOptions
    this.prefix = (options.prefix ?? DEFAULT_PREFIX).replace(/\/?$/, '/')
    this.#templates = templates
    this.report = throttled((text, cause) => {
      const fields = hidesUserData()
        ? {}
        : { cause: cause instanceof Error ? cause.message : cause }
      if (options.log) options.log.error(fields, text)
      else emitWarning(fields, text)
    })
  }

  get #texts(): string {
    return this.#templates.map(({ text }) => text).join(' ')
  }

  /** Warns if this call drops channels or hooks of an earlier one, and is no edit. */
  reportLossOf(before: Declaration): void {
    const isLoss = before.#texts !== this.#texts || before.hooks.size > 0
    if (isLoss && !isDevelopment() && !this.options.testing) this.report(REPLACED)
  }

  /** In development, an edit may replace a hook. @param apply Runs for a new pattern. @throws RespcastError It could never run. */
  addHook(pattern: string, hook: PublishHook, apply: () => void): void {
    if (!(this.hooks.has(pattern) && isDevelopment())) {
      checkHookPattern(pattern, [...this.hooks.keys()], this.#templates)
      apply()
    }
    this.hooks.set(pattern, hook)
  }

  /** Reports whether Redis clients, operators, other gateways or an outbox need Respcast without any use in this process. @throws RespcastError */
  hasOtherClients(): boolean {
    const config = configOf(this.options)
    const hasPort = this.options.anyPort || hasRedisPort(config) || config.integer('admin-port') > 0
    return hasPort || config.text('upstream') !== '' || config.text('outbox') !== ''
  }
}
