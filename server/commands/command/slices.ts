import { ReplyWriter } from '../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../core/resp/request.ts'
import type { CommandContext, Completion, ReadCompletion, ReadContext } from './context.ts'
import { Deferred, type Later } from './deferred.ts'

/** Names per scheduler task. Replies are flushed and permissions are checked between two tasks of a command. */
export const NAMES_PER_SLICE = 512

/** A larger reply is time-sliced. */
const LONG_REPLY_BYTES = 1_048_576

/** A step of a long reply ends at either limit. */
const STEP_BYTES = 262_144
const STEP_ENTRIES = 512

/** Handles the names `[from, to)`. @returns False to stop, its reply being complete. */
type HandleNames = (context: CommandContext, from: number, to: number) => boolean

/**
 * Handles the names of one command in slices, one for each turn of the event loop, so that other clients do not wait. The
 * replies of a slice are sent, and count against the output limit, before the next one begins. In a transaction all names
 * are one slice, since nothing may happen in between.
 *
 * The request stays valid: its connection parses on only when the command is done.
 */
export function inSlices(
  context: CommandContext,
  count: number,
  handle: HandleNames,
): void | Later<Completion> {
  if (!context.inTransaction) return handleFrom(context, 0, count, handle)
  handle(context, 0, count)
}

function handleFrom(
  context: CommandContext,
  from: number,
  count: number,
  handle: HandleNames,
): void | Later<Completion> {
  const to = Math.min(from + NAMES_PER_SLICE, count)
  const goesOn = handle(context, from, to)
  if (!goesOn || to === count) return
  return inNextTurn(context, (later) => handleFrom(later, to, count, handle))
}

/**
 * Visits clients, many of them in slices, and then answers. In a transaction all are one slice.
 *
 * @param items May change meanwhile, as a map or a set may.
 */
export function visitThenAnswer<Item>(
  context: ReadContext,
  items: Iterable<Item>,
  visit: (item: Item) => void,
  answer: ReadCompletion,
): void | Promise<ReadCompletion> {
  if (context.inTransaction) {
    for (const item of items) visit(item)
    return answer(context)
  }
  let resolve: ((completion: ReadCompletion) => void) | undefined
  const { isDone } = context.server.scheduler.forEach(items, visit, () => resolve?.(answer))
  return isDone ? answer(context) : new Promise((settle) => (resolve = settle))
}

/** Runs the rest of a command in a later iteration. It runs within the scheduler's task, so that its time is charged to the budget. */
export function inNextTurn({ server }: CommandContext, rest: Completion): Deferred<Completion> {
  const completion = new Deferred<Completion>()
  server.scheduler.enqueue('commands', () => completion.settle(rest))
  return completion
}

/** A command as it would be with the arguments of one slice only. */
export function sliceOf(request: Request, slice: CommandContext['nextSlice']): Request {
  if (slice === undefined) return request
  const args = [request.bytes(0)]
  for (let i = slice.first; i <= slice.last; i++) args.push(request.bytes(i))
  return new ArgumentList(args)
}

/**
 * Writes a command's whole reply. A long one is encoded over several event-loop iterations, unless it is part of a transaction.
 *
 * @param bytes An estimate, with `ENTRY_BYTES` for each entry.
 * @param write Yields after each entry. Its data must not change meanwhile.
 */
export function writeLongReply(
  { client, inTransaction, reply, server }: ReadContext & Partial<Pick<CommandContext, 'client'>>,
  bytes: number,
  write: (reply: ReplyWriter) => Iterator<void>,
): void | Promise<ReadCompletion> {
  if (inTransaction || bytes <= LONG_REPLY_BYTES) {
    for (const entries = write(reply); !entries.next().done;);
    return undefined
  }
  // Other commands use the shared writer meanwhile.
  const own = new ReplyWriter(undefined, bytes)
  own.protocol = reply.protocol
  const entries = write(own)
  // A deposit until the dispatcher charges the real size, or all of a user's connections would pass the rate at once.
  const rate = client?.output.requested
  rate?.charge(bytes)
  return new Promise((resolve) => {
    server.scheduler.repeat('long replies', () => {
      try {
        if (!client?.closed && step(entries, own)) return true
        resolve((later) => {
          rate?.charge(-bytes)
          later.reply.adopt(own)
        })
      } catch (error) {
        // The dispatcher logs and answers an error that a completion throws.
        resolve(() => {
          throw error
        })
      }
      return false
    })
  })
}

/** @returns True if entries remain. */
function step(entries: Iterator<void>, reply: ReplyWriter): boolean {
  const end = reply.mark() + STEP_BYTES
  for (let count = 0; count < STEP_ENTRIES && reply.mark() < end; count++) {
    if (entries.next().done) return false
  }
  return true
}
