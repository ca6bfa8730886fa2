const PRELOAD = new URL('shift-date.mjs', import.meta.url)

/** Environment variables that shift the wall clock of a Node.js process. Its monotonic clock is not affected. */
export function skewedClockEnv(skewMs: number): NodeJS.ProcessEnv {
  if (skewMs === 0) return {}
  return { NODE_OPTIONS: `--import=${PRELOAD.href}`, CLOCK_SKEW_MS: `${skewMs}` }
}
