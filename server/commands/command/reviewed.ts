/** Replies to changes of users and issuers: once one is sent, no session receives what the change took from it. */
import type { ReplyWriter } from '../../core/resp/reply-writer.ts'
import type { CommandContext, Completion } from './context.ts'

/**
 * Settles when all token sessions have been judged by the changes so far. Inside EXEC they are judged now, however many they are: its
 * next command may publish.
 *
 * @returns Undefined if they have been.
 */
export function untilReviewed({
  server,
  inTransaction,
}: CommandContext): Promise<unknown> | undefined {
  const { reviews } = server.tokens
  if (!inTransaction) return reviews.settled()
  reviews.finish()
  return undefined
}

/** Answers at that time. */
export function answerReviewed(
  context: CommandContext,
  answer: (reply: ReplyWriter) => void,
): void | Promise<Completion> {
  const reviewed = untilReviewed(context)
  if (reviewed)
    return reviewed.then(
      () =>
        ({ reply }) =>
          answer(reply),
    )
  answer(context.reply)
}
