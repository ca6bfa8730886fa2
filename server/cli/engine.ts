/** Settings of V8 for a process that only serves. A server that is embedded in an application leaves them alone. */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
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

/** Bytes by which a heap that is smaller than this may grow between two full collections, while buffers come and go. */
const HEADROOM_BYTES = 64 * 1_048_576

/** Buffers come and go if their sum has changed by so many `bytes` between two looks, and for so many `looks` after that. */
const TURNOVER = { bytes: 4 * 1_048_576, lookMs: 1_000, looks: 30 }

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
  if (!given.includes('heap-growing')) giveBuffersHeadroom()
}

/**
 * V8 counts buffers as growth of the heap, but sizes the room for growth by the heap's own objects: 8 MB where few are made. Payloads
 * of 1 MiB then had the whole heap marked after every dozen, for a fifth of the CPU time. Headroom at all times left 1 kB of garbage for
 * each of 10,000 new connections.
 */
function giveBuffersHeadroom(): void {
  let bufferBytes = getHeapStatistics().external_memory
  let looksLeft = 0
  let percent = 0
  systemClock.every(TURNOVER.lookMs, () => {
    const { external_memory: external, used_heap_size: used } = getHeapStatistics()
    if (Math.abs(external - bufferBytes) >= TURNOVER.bytes) looksLeft = TURNOVER.looks
    bufferBytes = external
    // 0 leaves it to V8.
    const wanted =
      looksLeft-- > 0 && used < HEADROOM_BYTES ? Math.round((100 * HEADROOM_BYTES) / used) : 0
    if (wanted !== percent) setFlagsFromString(`--heap-growing-percent=${wanted}`)
    percent = wanted
  })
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
