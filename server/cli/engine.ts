/** Settings of V8 for a process that only serves. A server that is embedded in an application leaves them alone. */
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { systemClock } from '../clock.ts'

/** Options of the compiler. Gains are for PUBLISH without receivers (Node 20.20). */
const COMPILER_OPTIONS = {
  // V8 looks properties up by name once a place has seen more than four shapes of objects. The sockets of a server with TCP, HTTP
  // and WebSockets have more: 5 % at pipeline 16.
  'max-valid-polymorphic-map-count': 12,
  // A command passes more small functions than the default budget of 920 inlines. With 3,000 the compiler's threads kept 5 MB more
  // after 10,000 connections.
  'max-inlined-bytecode-size-cumulative': 1_500,
}

/** Size at which each half of the young generation stops growing, in bytes. */
const SEMI_SPACE_BYTES = 4 * 1_048_576

/** Time between two looks at its size, in ms: while it may grow, less than logins take to fill it. */
const LOOK_MS = { growing: 100, bound: 5_000 }

/** The newest V8 that is known to have these options, that of Node.js 24. They are no stable interface. */
const NEWEST_ENGINE = 13

/** Applies the settings, but for those that the operator has given to `node`. */
export function tuneEngine(): void {
  if (Number.parseInt(process.versions.v8, 10) > NEWEST_ENGINE) return
  const given = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ').replaceAll('_', '-')
  for (const [name, value] of Object.entries(COMPILER_OPTIONS)) {
    if (!given.includes(name)) setFlagsFromString(`--${name}=${value}`)
  }
  if (!given.includes('semi-space')) boundYoungGeneration()
}

/**
 * V8 doubles the young generation while many objects survive in it, as those of new connections do. That saves little, since they
 * survive anyway, but it lengthens each collection and leaves 3 kB resident for each of 10,000 connections. `--max-semi-space-size`
 * counts only on the command line of `node`, so growth is turned off at the bound, and on again when V8 has shrunk the space.
 */
function boundYoungGeneration(): void {
  let factor: number | undefined
  const growBy = (wanted: number): void => {
    if (wanted !== factor) setFlagsFromString(`--semi-space-growth-factor=${wanted}`)
    factor = wanted
  }
  // No timer runs while modules load.
  growBy(1)
  const look = (): void => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    const bytes = young ? young.space_used_size + young.space_available_size : 0
    growBy(bytes * 2 <= SEMI_SPACE_BYTES ? 2 : 1)
    systemClock.after(factor === 1 ? LOOK_MS.bound : LOOK_MS.growing, look)
  }
  systemClock.after(LOOK_MS.growing, look)
}
