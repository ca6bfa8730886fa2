import { BackendError, unknownOutcome } from '../../../shared/operations/error.ts'
import type { CallOptions, Invoke } from '../../../shared/operations/methods.ts'
import { checkIds, checkMessage, exactness } from '../../../shared/operations/publish.ts'
import type { ResultOf } from '../../../shared/operations/table.ts'
import { checkCall } from '../checks.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import { withBatchIndex, withoutBatchIndex } from '../../../shared/protocol/texts.ts'
import { bytesInRequest, RequestSize } from './request-size.ts'

type Fields = Record<string, unknown>

/** Lets `publishBatch` take any number of messages. Those that do not fit one request go in parts, one after the other. */
export function withParts(invoke: Invoke): Invoke {
  const size = new RequestSize()
  return (name, input, options) =>
    name === 'publish' && Array.isArray(input['messages']) && input['messages'].length > 1
      ? publishParts(invoke, size, input, options)
      : invoke(name, input, options)
}

async function publishParts(
  invoke: Invoke,
  size: RequestSize,
  input: Fields,
  options: CallOptions,
): Promise<ResultOf<'publish'>> {
  checkCall(input, options)
  const { signal, timeoutMs } = options
  const endMs = timeoutMs && monotonicMs() + timeoutMs
  const messages = input['messages'] as readonly Fields[]
  checkIds(messages)
  const counts: (number | null)[] = []
  const failures: BackendError[] = []
  let isExact = true
  while (counts.length < messages.length) {
    const start = counts.length
    const { part, bytes } = partFrom(messages, start, size)
    const isWhole = part.length === messages.length
    // As in one request, an invalid message must keep all from being published.
    if (start === 0 && !isWhole) messages.forEach(checkMessage)
    try {
      const rest = { signal, timeoutMs: endMs && Math.max(Math.ceil(endMs - monotonicMs()), 1) }
      const result = (await invoke(
        'publish',
        { ...input, messages: part },
        rest,
      )) as ResultOf<'publish'>
      if (isWhole) return result
      isExact &&= result.exact !== false
      counts.push(...part.map((_, at) => (result.results?.[at] ?? result).receivers))
    } catch (error) {
      if (!(error instanceof BackendError) || signal?.aborted) throw error
      if (part.length > 1 && size.shrinkAfter(error, bytes)) continue
      if (isWhole) throw error
      failures.push(error)
      isExact &&= error.exact !== false
      counts.push(...(error.receivers ?? part.map(() => null)))
      // Any other failure would recur for each part.
      if (error.retry || !(error.receivers || error.code === 'TOOLARGE')) break
    }
  }
  if (failures.length > 0) throw failureOf(messages, counts, failures, isExact)
  const results = counts.map((receivers) => ({ receivers: receivers ?? 0 }))
  return {
    receivers: results.reduce((sum, { receivers }) => sum + receivers, 0),
    ...exactness(isExact),
    results,
  }
}

function partFrom(
  messages: readonly Fields[],
  start: number,
  size: RequestSize,
): { part: Fields[]; bytes: number } {
  let [end, bytes] = [start, 0]
  for (; end < messages.length; end++) {
    const next = bytes + bytesInRequest(JSON.stringify(messages[end]))
    if (!size.fits(end - start + 1, next)) break
    bytes = next
  }
  return { part: messages.slice(start, end), bytes }
}

/** The first failure, with the outcome of each message. It is `UNKNOWN` if a repeat of the call could publish one twice. */
function failureOf(
  messages: readonly Fields[],
  counts: readonly (number | null)[],
  failures: readonly BackendError[],
  isExact: boolean,
): BackendError {
  const cause = failures.reduce((first, each) => (each.code === 'UNKNOWN' ? each : first))
  const { code, retry } = cause
  const message = withBatchIndex(counts.indexOf(null), withoutBatchIndex(cause.message))
  const receivers = messages.map((_, at) => counts[at] ?? null)
  const mayDuplicate =
    retry && messages.some((each, at) => receivers[at] !== null && !('id' in each))
  return new BackendError(
    {
      ...(mayDuplicate ? unknownOutcome(message) : { code, message, retry }),
      receivers,
      ...exactness(isExact),
    },
    { cause },
  )
}
