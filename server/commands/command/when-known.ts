import type { Eventually } from '../../foundation/base/eventually.ts'
import type { ErrorLine, ReplyWriter } from '../../core/resp/reply-writer.ts'
import type { CommandContext, Completion } from './context.ts'

/** Writes a result or its error line, at once or when the upstream has answered. */
export function answerWhenKnown<T extends object | number | boolean | undefined>(
  context: CommandContext,
  result: Eventually<T | ErrorLine>,
  write: (reply: ReplyWriter, value: T) => void,
): void | Promise<Completion> {
  if (result instanceof Promise) {
    return result.then((value) => (later) => answerWhenKnown(later, value, write))
  }
  if (typeof result === 'string') context.reply.error(result)
  else write(context.reply, result)
}
