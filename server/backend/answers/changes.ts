import { sleep } from '../../../shared/base/clock.ts'
import { isRequestScoped } from '../requests/runtime.ts'
import type { BackendError } from '../../../shared/operations/error.ts'
import type { OperationMethods } from '../../../shared/operations/methods.ts'
import { inTime } from '../../../shared/base/in-time.ts'

const POLL_MS = 250
/** A long poll holds a connection, and the server limits those. Further waits of this process poll at intervals, together. */
const MAX_LONG_POLLS = 16
/** Their names fit the default of `http-max-payload`. */
const MAX_POLLED_CHANNELS = 128

type Reader = Pick<OperationMethods, 'read'>

/** A read that has not been sent yet, so more channels can join. */
interface Poll {
  readonly positions: Map<string, string>
  readonly changed: Promise<ReadonlySet<string>>
}

const polls = new WeakMap<Reader, Poll>()
let longPolls = 0

/** Waits, and reports whether a channel has a message after a position, or has lost one. */
export async function hasChanged(
  backend: Reader,
  channel: string,
  position: string,
  limitMs: number,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  signal?.throwIfAborted()
  const isLong = longPolls < MAX_LONG_POLLS
  if (isLong) longPolls++
  try {
    if (!isLong) {
      try {
        return (await inTime(joinPoll(backend, channel, position), signal)).has(channel)
      } catch (error) {
        // A permanent error may be that of another channel.
        if (signal?.aborted || (error as Partial<BackendError>).retry) throw error
      }
    }
    const options = { waitMs: isLong ? limitMs : 0, count: 1, signal }
    return (await backend.read({ [channel]: position }, options)).messages.length > 0
  } catch (error) {
    if ((error as Partial<BackendError>).code !== 'GAP') throw error
    await sleep(POLL_MS, signal)
    return true
  } finally {
    if (isLong) longPolls--
  }
}

function joinPoll(backend: Reader, channel: string, position: string): Poll['changed'] {
  const open = polls.get(backend)
  const hasRoom = open && open.positions.size < MAX_POLLED_CHANNELS && !open.positions.has(channel)
  const { positions, changed } = hasRoom ? open : newPoll(backend)
  positions.set(channel, position)
  return changed
}

function newPoll(backend: Reader): Poll {
  const positions = new Map<string, string>()
  const changed = sleep(POLL_MS, undefined).then(async () => {
    if (polls.get(backend)?.positions === positions) polls.delete(backend)
    const { messages } = await backend.read(Object.fromEntries(positions), { count: 1 })
    return new Set(messages.map(({ channel }) => channel))
  })
  // All who wait may have been aborted.
  changed.catch(() => undefined)
  if (!isRequestScoped()) polls.set(backend, { positions, changed })
  return { positions, changed }
}
