import { oversizedRulesError } from '../../../access/acl/shared-limit.ts'
import { NO_DEFAULT } from '../../../access/acl/users.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import type { CommitOutcome, CommitRequest } from '../../../fleet/control/control.ts'
import type { ErrorLine, ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { textsFrom } from '../arguments.ts'
import { actorOf, ALL_SOON, NOT_SYNCED, shortfallText } from '../commit.ts'
import type { CommandContext, Completion, Services, UserEdits } from '../context.ts'
import type { Refusal } from '../error-texts.ts'
import { LOCAL_EDITS } from './local-edits.ts'

/** Times that an edit is made on top of others that came first. */
const MOST_TRIES = 5

type Changes = CommitRequest['changes']

type Committed = Extract<CommitOutcome, { readonly state: 'committed' }>

/** An edit of users: what it changes, and what became of that, if it was anything; or the error line. */
type EditResult =
  | { readonly changes: Changes; readonly outcome: Committed | undefined }
  | { readonly error: ErrorLine }

/** Changes users at all gateways, except those of `upstream-local-users`. */
export const SHARED_EDITS: UserEdits = {
  set(context, name, rules) {
    if (context.server.sharedUsers.isLocal(name)) return LOCAL_EDITS.set(context, name, rules)
    const error = oversizedRulesError(rules)
    if (error === undefined) return setSharedUser(context, name, rules)
    context.reply.error(`ERR ${error}`)
  },
  delete(context, names) {
    const isLocal = names.every((name) => context.server.sharedUsers.isLocal(name))
    return isLocal ? LOCAL_EDITS.delete(context, names) : deleteSharedUsers(context, names)
  },
  load: loadSharedUsers,
  refuseInMulti: refuseSharedInMulti,
}

/** Refuses an edit of users inside MULTI where gateways share them: it waits for the others, and EXEC cannot. */
function refuseSharedInMulti({ server }: CommandContext, request: Request): Refusal | undefined {
  const names = textsFrom(request, 2)
  const edited = request.text(1).toLowerCase() === 'setuser' ? names.slice(0, 1) : names
  const isLocal = edited.length > 0 && edited.every((name) => server.sharedUsers.isLocal(name))
  if (isLocal) return undefined
  return { text: 'Command not allowed inside a transaction when users are shared between gateways' }
}

/** ACL SETUSER of a user that gateways share. */
async function setSharedUser(
  context: CommandContext,
  name: string,
  rules: readonly string[],
): Promise<Completion> {
  const { server } = context
  const edit = (): ReturnType<typeof server.sharedUsers.edit> =>
    server.sharedUsers.edit(name, rules)
  const result = await commitUsers(server, actorOf(context), edit)
  return answer(server, result, (reply) => reply.ok())
}

/** ACL DELUSER where gateways share users. Those of this gateway alone are deleted once the others are. */
async function deleteSharedUsers(
  context: CommandContext,
  names: readonly string[],
): Promise<Completion> {
  const { server } = context
  const { sharedUsers, users } = server
  const shared = names.filter((name) => !sharedUsers.isLocal(name))
  let existing = 0
  const result = await commitUsers(server, actorOf(context), () => {
    if (names.includes('default')) return { error: NO_DEFAULT }
    existing = new Set(shared.filter((name) => sharedUsers.valueOf(name) !== undefined)).size
    return { changes: sharedUsers.deletion(shared) }
  })
  if ('error' in result) return ({ reply }) => reply.error(result.error)
  const local = users.deleteUsers(names.filter((name) => sharedUsers.isLocal(name)))
  const localCount = 'deleted' in local ? local.deleted.length : 0
  const saved = localCount > 0 ? server.aclFile.autosave() : undefined
  return answer(server, result, (reply) => reply.integer(existing + localCount), saved)
}

/**
 * ACL LOAD where gateways share users: all users become those of the file, in one entry, or in several if they are very many. Those of
 * this gateway alone follow last.
 */
async function loadSharedUsers(context: CommandContext): Promise<Completion> {
  const { server } = context
  const actor = actorOf(context)
  const file = server.aclFile.read()
  if ('error' in file) return ({ reply }) => reply.error(`ERR ${file.error}`)
  const workerError = await server.worker?.ask({ kind: 'acl-loading' })
  if (workerError !== undefined) return ({ reply }) => reply.error(`ERR ${workerError}`)
  // The differences are only right against the current state.
  if (!(await server.control.sync())) return ({ reply }) => reply.error(NOT_SYNCED)
  const difference = (): { readonly changes: Changes } => ({
    changes: server.sharedUsers.differences(file.users),
  })
  let count = 0
  let unconfirmed: ErrorLine | undefined
  let result = await commitUsers(server, actor, difference)
  while ('outcome' in result && result.outcome) {
    count += result.changes.length
    unconfirmed = unconfirmedError(result.outcome) ?? unconfirmed
    if (!result.outcome.isHere) break
    result = await commitUsers(server, actor, difference)
  }
  if ('error' in result || result.outcome) {
    const error = 'error' in result ? result.error : (unconfirmed as ErrorLine)
    const rest = count === 0 ? '' : ` (${count} changes were committed: run ACL LOAD again)`
    return ({ reply }) => reply.error(`${error}${rest}`)
  }
  server.aclFile.loaded(file)
  server.sharedUsers.loaded(file.users)
  await server.worker?.ask({ kind: 'acl-loaded', digest: file.digest })
  await server.tokens.reviews.settled()
  return ({ reply }) => {
    if (unconfirmed === undefined) reply.ok()
    else reply.error(unconfirmed)
  }
}

/**
 * Commits an edit, which is made again where another one came first.
 *
 * @param edit Computes it on top of what is in force now, and changes nothing.
 */
async function commitUsers(
  { control }: Services,
  actor: CommitRequest['actor'],
  edit: () => { readonly changes: Changes } | { readonly error: string },
): Promise<EditResult> {
  for (let tries = 0; tries < MOST_TRIES; tries++) {
    const edited = edit()
    if ('error' in edited) return { error: `ERR ${edited.error}` }
    const { changes } = edited
    if (changes.length === 0) return { changes, outcome: undefined }
    const outcome = await control.commit({ changes, actor, wait: ALL_SOON })
    switch (outcome.state) {
      case 'committed':
        return { changes, outcome }
      case 'refused':
        return { error: `ERR not committed: ${toByteString(outcome.problem)}` }
      case 'unreachable':
        return {
          error: outcome.isSent
            ? 'TRYAGAIN the change may or may not be committed: the upstream is not responding'
            : 'TRYAGAIN not committed: the upstream is not responding',
        }
      case 'conflict':
    }
  }
  return { error: 'TRYAGAIN this user was modified concurrently' }
}

/** Answers an edit: after the ACL file has it, where `acl-autosave` asks for that. */
async function answer(
  { sharedUsers, tokens }: Services,
  result: EditResult,
  write: (reply: ReplyWriter) => void,
  saved?: Promise<string | undefined>,
): Promise<Completion> {
  if ('error' in result) return ({ reply }) => reply.error(result.error)
  const { outcome } = result
  const fileError = await (saved ?? (outcome?.isHere ? sharedUsers.saving : undefined))
  // The commit has not waited for users of this gateway alone, nor for an equal edit that came first.
  await tokens.reviews.settled()
  const error = outcome && unconfirmedError(outcome)
  return ({ reply }) => {
    if (error !== undefined) reply.error(error)
    else if (fileError === undefined) write(reply)
    else reply.error(`MISCONF the change is in effect but not saved: ${fileError}`)
  }
}

/** The error line about an edit that is in the log; undefined where all gateways have confirmed it. */
function unconfirmedError(outcome: Committed): ErrorLine | undefined {
  const { isHere, isDurable } = outcome
  const shortfall = shortfallText(outcome)
  const place = isHere
    ? 'committed and applied on this gateway'
    : 'committed but not yet applied on this gateway'
  if (shortfall !== '') return `NOREPLICAS ${place}, ${shortfall}`
  if (!isHere) return `NOREPLICAS ${place}`
  return isDurable ? undefined : 'MISCONF the change is in effect but not durable'
}
