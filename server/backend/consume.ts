import { fullJitter } from '../../shared/base/backoff.ts'
import { BackendError, badArgument } from '../../shared/operations/error.ts'
import type { KeptMessage } from '../../shared/operations/message.ts'
import type { ResultOf } from '../../shared/operations/table.ts'
import { comparePositions, parsePosition } from '../../shared/protocol/position.ts'
import { checkOptions, isRecord } from './checks.ts'
import { sleep } from '../../shared/base/clock.ts'

/** Below the 30 s after which many proxies end a request. */
const WAIT_MS = 20_000
/** One busy channel may fill the page. */
const PAGE = { count: 1_000, limit: 1_000 }
const BACKOFF = { baseMs: 250, maxMs: 5_000 }
const START = /^(\d{1,16}-\d{1,16}|[0$])$/

/** A loss of messages. */
export interface Gap {
  readonly channel: string
  /** Reading continues after this position. */
  readonly position: string
}

/** Options of `consume`. */
export interface ConsumeOptions {
  /** The position after which to read, or one for each channel. `'0'`, null and undefined are all that is kept. If absent: `'$'`, now. */
  readonly from?: string | Readonly<Record<string, string | null | undefined>> | null | undefined
  /** Is awaited when messages were lost. Without it, the loop throws `GAP`. */
  readonly onGap?: ((gap: Gap) => unknown) | undefined
  /** Is awaited before each retry. Throw to end the loop. By default the error is logged. */
  readonly onError?: ((error: BackendError) => unknown) | undefined
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal | undefined
}

/** Yields each message of channels with a `history` rule once, oldest first. It waits out restarts and outages. */
export type ConsumeMethod = (
  channels: string | readonly string[],
  options?: ConsumeOptions,
) => AsyncGenerator<KeptMessage, void, undefined>

type Positions = Map<string, string>

/** The form of `read` that a loop calls. */
export type LoopRead = (
  channels: Record<string, string>,
  options: typeof PAGE & { readonly waitMs: number; readonly signal: AbortSignal },
) => Promise<ResultOf<'read'>>

interface ConsumeParts {
  readonly read: LoopRead
  /** The default of `onError`. */
  readonly log: (error: BackendError) => void
  /** Reports whether the server has stopped for good, which ends the loop without an error. */
  readonly isClosed?: () => boolean
}

/** Builds `consume`. */
export function consumeMethod(parts: ConsumeParts): ConsumeMethod {
  return (channels, options = {}) => {
    checkOptions(options, {
      from: 'checked at use',
      onGap: 'a function',
      onError: 'a function',
      signal: 'an AbortSignal',
    })
    const stop = new AbortController()
    // A worker that has saved no position yet must not skip its backlog.
    const from = 'from' in options ? (options.from ?? '0') : '$'
    const messages = follow(parts, startsOf(channels, from), options, stop)
    const end = messages.return.bind(messages)
    // A generator's own `return` would wait for the next message.
    messages.return = (value) => {
      stop.abort()
      return end(value)
    }
    return messages
  }
}

function startsOf(channels: unknown, from: unknown): Positions {
  const names: unknown[] = [channels].flat()
  if (names.length === 0 || !names.every((name) => typeof name === 'string')) {
    throw badArgument('channels', 'must be a channel name, or an array of at least one')
  }
  // A channel that was added has no position yet. If none has one, the keys are probably in another form.
  const isKeyed =
    isRecord(from) && (Object.keys(from).length === 0 || names.some((name) => name in from))
  return new Map(
    names.map((name) => {
      const [argument, start] = isRecord(from)
        ? [`from.${name}`, from[name] ?? (isKeyed && '0')]
        : ['from', from]
      if (typeof start === 'string' && START.test(start.trim())) return [name, start.trim()]
      throw badArgument(argument, 'must be a position, "0" or "$"')
    }),
  )
}

async function* follow(
  parts: ConsumeParts,
  positions: Positions,
  options: ConsumeOptions,
  stop: AbortController,
): ReturnType<ConsumeMethod> {
  const { signal } = stop
  const abort = (): void => stop.abort()
  if (options.signal?.aborted) return
  options.signal?.addEventListener('abort', abort)
  try {
    while (!signal.aborted && !parts.isClosed?.()) {
      for (const message of await nextMessages(parts, positions, options, signal)) {
        if (signal.aborted) return
        yield message
      }
    }
  } finally {
    options.signal?.removeEventListener('abort', abort)
  }
}

/** Reads until a call succeeds, or the signal aborts. */
async function nextMessages(
  { read, log, isClosed }: ConsumeParts,
  positions: Positions,
  options: ConsumeOptions,
  signal: AbortSignal,
): Promise<KeptMessage[]> {
  for (let failures = 0; !signal.aborted;) {
    try {
      // `$` is resolved first and without a wait, or a retry or a gap would move it past messages.
      const unfixed = [...positions].filter(([, position]) => position === '$')
      const channels = Object.fromEntries(unfixed.length > 0 ? unfixed : positions)
      const waitMs = unfixed.length > 0 || [...positions.values()].includes('0') ? 0 : WAIT_MS
      return advance(positions, await read(channels, { ...PAGE, waitMs, signal }))
    } catch (error) {
      if (signal.aborted || isClosed?.()) break
      if (!(error instanceof BackendError)) throw error
      const { code, channel, position } = error
      if (code === 'GAP' && options.onGap && channel && position) {
        await options.onGap({ channel, position })
        positions.set(channel, position)
      } else if (error.retry) {
        await (options.onError ? options.onError(error) : log(error))
        await sleep(fullJitter(failures++, BACKOFF, Math.random), signal)
      } else throw error
    }
  }
  return []
}

/** Returns the messages of a page, and moves the positions past them. */
function advance(positions: Positions, page: ResultOf<'read'>): KeptMessage[] {
  for (const { channel, position } of page.messages) positions.set(channel, position)
  for (const [channel, next] of Object.entries(page.channels)) {
    const [from, to] = [parsePosition(positions.get(channel) ?? ''), parsePosition(next)]
    // A gateway's newest position can lag behind one from another gateway.
    if (!from || !to || comparePositions(from, to) <= 0) positions.set(channel, next)
  }
  return page.messages
}
