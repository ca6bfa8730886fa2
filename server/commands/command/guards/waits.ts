import type { Client } from '../../../access/client/client.ts'
import type { PublishesInFlight } from '../../../access/client/in-flight.ts'
import type { Request } from '../../../core/resp/request.ts'
import type { Services } from '../context.ts'
import { hasPrevious, PublishRequest } from '../pubsub/publish-request.ts'
import type { Command } from '../table.ts'
import { Transaction } from '../transaction.ts'

/** Health checks and the ways out do not wait for a starting gateway. */
const WHILE_STARTING = new Set(['ping', 'info', 'quit', 'shutdown'])

/**
 * Settles when there may be room for a command's output: in the broker and the flusher for a message, in the client's socket and rate
 * for a large reply. A token's message also waits until an application has added its hooks, and nearly every command until the
 * gateway has started.
 *
 * @returns Undefined if there is room now.
 */
export function untilRoom(
  { broker, flusher, hooks, replyRates, startup }: Services,
  client: Client,
  command: Command,
  transaction: Transaction | undefined,
): Promise<void> | undefined {
  if (startup.pending && client.origin.listener !== 'admin' && !WHILE_STARTING.has(command.name)) {
    return startup.pending
  }
  if (hooks.registration && client.identity.token && publishes(command, transaction)) {
    return hooks.registration
  }
  if ((broker.isFull || flusher.isFull) && publishes(command, transaction)) {
    return roomIn(broker.isFull ? broker : flusher)
  }
  return hasLargeReply(command, transaction) ? replyRates.whenReady(client) : undefined
}

/**
 * Holds a new message during a shutdown, until its connection closes. Redis clients resend an unanswered command, but not one that got
 * an error. A message that its hook has seen still goes through.
 */
export function untilClosed(
  { clients }: Services,
  client: Client,
  command: Command,
  request: Request,
): Promise<void> | undefined {
  if (!clients.holdsPublishesOf?.(client) || !publishes(command, Transaction.of(client)))
    return undefined
  return request instanceof PublishRequest && request.verdict ? undefined : new Promise(() => {})
}

function roomIn(full: Pick<Services['flusher'], 'whenRoom'>): Promise<void> {
  return new Promise((resolve) => full.whenRoom(resolve))
}

/** Reports whether a command, or the transaction that it runs, publishes now. */
function publishes(command: Command, transaction: Transaction | undefined): boolean {
  if (transaction === undefined) return command.publishes
  return command.isExec && transaction.queue.some((one) => one.command.publishes)
}

/** The same for a large reply. */
function hasLargeReply(command: Command, transaction: Transaction | undefined): boolean {
  if (transaction === undefined) return command.hasLargeReply
  return command.isExec && transaction.queue.some((one) => one.command.hasLargeReply)
}

/**
 * Settles when a command may be executed, its client having messages in flight. Publishes overlap, up to a limit; any other
 * command waits for all answers, so that replies keep their order. So does a message that depends on the outcome of the previous one.
 *
 * @returns Undefined if it may be now.
 */
export function untilAnswered(
  inFlight: PublishesInFlight,
  command: Command | undefined,
  request: Request,
): Promise<void> | undefined {
  if (command?.publishes !== true || hasPrevious(request)) return inFlight.none()
  const bytes = command.accepts(request.count) ? request.length(request.count - 1) : 0
  return inFlight.isFull(bytes) ? inFlight.room(bytes) : undefined
}
