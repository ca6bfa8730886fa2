import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { CommandContext, Completion, UserEdits } from '../context.ts'
import { answerReviewed, untilReviewed } from '../reviewed.ts'

/** Changes the users of this server only. */
export const LOCAL_EDITS: UserEdits = {
  set(context, name, rules) {
    const result = context.server.users.setUser(name, rules)
    if (!('error' in result)) return answerSaved(context, [name], (reply) => reply.ok())
    context.reply.error(`ERR ${result.error}`)
  },
  delete(context, names) {
    const result = context.server.users.deleteUsers(names)
    if ('error' in result) return context.reply.error(`ERR ${result.error}`)
    const deleted = result.deleted.map(({ name }) => name)
    return answerSaved(context, deleted, (reply) => reply.integer(deleted.length))
  },
  load(context) {
    const error = context.server.aclFile.load()
    return answerReviewed(context, (reply) => answerFile(reply, error))
  },
  refuseInMulti: () => undefined,
}

/** Answers a read or write of the ACL file. */
export function answerFile(reply: ReplyWriter, error: string | undefined): void {
  if (error === undefined) reply.ok()
  else reply.error(`ERR ${error}`)
}

/**
 * Answers a change of users: after it is in the ACL file, if `acl-autosave` asks for it.
 *
 * @param changed Names of users.
 */
function answerSaved(
  context: CommandContext,
  changed: readonly string[],
  answer: (reply: ReplyWriter) => void,
): void | Promise<Completion> {
  const { aclFile } = context.server
  const saved = changed.length > 0 ? aclFile.autosave() : undefined
  if (saved === undefined) return answerReviewed(context, answer)
  return Promise.all([saved, untilReviewed(context)]).then(([error]) => ({ reply }) => {
    if (error === undefined) answer(reply)
    else reply.error(`MISCONF the change is in effect but not saved: ${error}`)
  })
}
