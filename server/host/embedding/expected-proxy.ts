import type { EmbedOptions } from './options.ts'

/** A key in the options that only `embed` can set: a framework's development server forwards to this one. */
export const EXPECTS_PROXY = Symbol('expectsProxy')

/** Reports whether an untrusted proxy is no mistake. */
export function expectsProxy(options: EmbedOptions): boolean {
  return (options as { readonly [EXPECTS_PROXY]?: boolean })[EXPECTS_PROXY] === true
}
