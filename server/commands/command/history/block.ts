import type { CommandContext, Completion } from '../context.ts'
import { Deferred } from '../deferred.ts'

const TIMED_OUT: Completion = ({ reply }) => reply.nullArray()

const UNBLOCKED: Completion = ({ reply }) =>
  reply.error('UNBLOCKED client unblocked via CLIENT UNBLOCK')

/**
 * Blocks a client until one of its channels has a message, its permissions change or a deadline passes. The dispatcher then authorizes the
 * command again.
 *
 * @param deadlineMs Monotonic milliseconds, or `Infinity`.
 * @param retry Looks for messages again.
 */
export function block(
  { client, server }: CommandContext,
  channels: readonly string[],
  deadlineMs: number,
  retry: Completion,
): Deferred<Completion> {
  const { blockedReads, clients, clock, scheduler } = server
  const completion = new Deferred<Completion>()
  let next: Completion | undefined
  const cancel = (): void => {
    if (!clients.blocked.delete(client)) return
    client.blocked = client.pendingNames = undefined
    client.isHeld = false
    timer?.cancel()
    leave()
  }
  // Later, because the cause may be in the middle of another command.
  const resume = (run: Completion): void => {
    if (next === undefined) {
      scheduler.enqueue('blocked reads', () => {
        cancel()
        completion.settle(next ?? run)
      })
    }
    if (next === undefined || run !== retry) next = run
  }
  const wake = (): void => resume(retry)
  const leave = blockedReads.add(channels, wake)
  const timer =
    deadlineMs < Infinity
      ? clock.after(deadlineMs - clock.monotonicMs(), () => resume(next ?? TIMED_OUT))
      : undefined
  clients.blocked.add(client)
  client.blocked = { channels, wake, end: (isError) => resume(isError ? UNBLOCKED : TIMED_OUT) }
  client.pendingNames = { cancel }
  client.isHeld = true
  // Otherwise a disconnect would go unnoticed, and so would the pongs of a WebSocket.
  client.output.sink.resume()
  return completion
}
