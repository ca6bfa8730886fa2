import type { Environment } from '../environment.ts'

/** Loads `debug.js`, which only clients with the option `debug` need. Never rejects. */
export const loadDebug: NonNullable<Environment['debug']> = (...args) =>
  import('./debug.ts')
    .then(({ debug }) => debug(...args))
    // The file is missing: the client works without a log.
    .catch(() => undefined)
