import type { DirectiveName } from '../config/directives.ts'
import type { EmbedOptions } from './options.ts'

/** The defaults in which `embed` differs from `attach` and the plugin, whose programs rely on theirs. */
export interface Profile {
  readonly directives: Partial<Record<DirectiveName, string>>
  /** A framework's development server forwards to this one, so an untrusted proxy is no mistake. */
  readonly expectsProxy: boolean
}

/** Its key in the options. Applications cannot set it. */
export const PROFILE = Symbol('profile')

export function profileOf(options: EmbedOptions & { readonly [PROFILE]?: Profile }): Profile {
  return options[PROFILE] ?? { directives: {}, expectsProxy: false }
}
