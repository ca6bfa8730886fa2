import * as arg from '../argument.ts'
import { authorize, dryRunText } from '../../../access/acl/authorize.ts'
import { CATEGORIES, isCategory } from '../../../access/acl/categories.ts'
import {
  describeChannels,
  describeCommands,
  describeFlags,
  describeKeys,
  describeUser,
} from '../../../access/acl/describe.ts'
import type { AclLogEntry } from '../../../access/acl/log.ts'
import type { Selector } from '../../../access/acl/user.ts'
import { generatePassword } from '../../../access/acl/password.ts'
import type { ReplyWriter } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { InnerRequest, parseInteger, textsFrom } from '../arguments.ts'
import { ADMIN, CONTAINER, helpOf } from '../container.ts'
import type { CommandContext, Completion, ReadContext } from '../context.ts'
import { wrongArity, NOT_AN_INTEGER, subcommandArity, type Refusal } from '../error-texts.ts'
import { LISTING, PLAIN, QUERY } from '../guards/description.ts'
import { writeBulks, writeField } from '../replies.ts'
import type { CommandData } from '../spec.ts'
import { answerFile } from './local-edits.ts'
import { delUserWarnings, loadWarnings, PASSWORD_RULE, setUserWarnings } from './warnings.ts'

/** Longest part of an unknown category's name that an error repeats, in bytes. */
const SHOWN_BYTES = 128

const GENPASS_ERROR =
  'ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096'

function cat({ reply, server }: CommandContext, request: Request): void {
  if (request.count > 3) {
    reply.error(subcommandArity(request))
  } else if (request.count === 2) {
    writeBulks(reply, CATEGORIES)
  } else {
    const category = request.text(2).toLowerCase()
    if (!isCategory(category)) {
      reply.error(`ERR Unknown category '${request.text(2).slice(0, SHOWN_BYTES)}'`)
      return
    }
    const names: string[] = []
    for (const { spec } of server.table.all()) {
      if (spec.categories.includes(category)) names.push(spec.name)
    }
    writeBulks(reply, names)
  }
}

function setUser(context: CommandContext, request: Request): void | Promise<Completion> {
  return context.server.userEdits.set(context, request.text(2), textsFrom(request, 3))
}

/** Rules for commands, keys and channels, selectors, and keywords. */
const PUBLIC_RULE =
  /^([-+~%&()]|(on|off|clearselectors|(reset|all|no)(pass|keys|channels|commands)?)\)?$)/i

function mayBePassword(request: Request, index: number): boolean {
  const word = request.text(index)
  return index === 2 ? PASSWORD_RULE.test(word) : !PUBLIC_RULE.test(word)
}

function delUser(context: CommandContext, request: Request): void | Promise<Completion> {
  return context.server.userEdits.delete(context, textsFrom(request, 2))
}

function refuseInMulti(context: CommandContext, request: Request): Refusal | undefined {
  return context.server.userEdits.refuseInMulti(context, request)
}

function getUser({ reply, server }: CommandContext, request: Request): void {
  const user = server.users.get(request.text(2))
  if (!user) {
    reply.null()
    return
  }
  const [root, ...others] = user.selectors
  const flags = describeFlags(user)
  reply.map(6)
  reply.bulk('flags')
  reply.set(flags.length)
  for (const flag of flags) reply.bulk(flag)
  reply.bulk('passwords')
  writeBulks(reply, user.passwords)
  writeSelector(reply, root)
  reply.bulk('selectors')
  reply.array(others.length)
  for (const selector of others) {
    reply.map(3)
    writeSelector(reply, selector)
  }
}

function writeSelector(reply: ReplyWriter, selector: Selector): void {
  writeField(reply, 'commands', describeCommands(selector))
  writeField(reply, 'keys', describeKeys(selector))
  writeField(reply, 'channels', describeChannels(selector))
}

function dryRun({ reply, server }: CommandContext, request: Request): void {
  const user = server.users.get(request.text(2))
  if (!user) {
    reply.error(`ERR User '${request.text(2)}' not found`)
    return
  }
  const command = server.table.find(request, 3)
  if (!command) {
    reply.error(`ERR Command '${request.text(3)}' not found`)
    return
  }
  const inner = new InnerRequest(request, 3)
  if (!command.accepts(inner.count)) {
    reply.error(`ERR ${wrongArity(command.spec.name)}`)
    return
  }
  const identity = { user, ceilings: [], token: undefined }
  const denial = authorize(identity, undefined, command.acl, inner)
  if (denial) reply.bulk(dryRunText(user, denial))
  else reply.ok()
}

function genPass({ reply }: CommandContext, request: Request): void {
  if (request.count > 3) {
    reply.error(subcommandArity(request))
    return
  }
  const bits = request.count === 3 ? parseInteger(request.text(2)) : 256
  if (bits === undefined) reply.error(NOT_AN_INTEGER)
  else if (bits <= 0 || bits > 4096) reply.error(GENPASS_ERROR)
  else reply.bulk(generatePassword(bits))
}

function log(context: CommandContext, request: Request): void {
  if (!isLogReset(request)) return listLog(context, request)
  context.server.aclLog.reset()
  context.reply.ok()
}

function isLogReset(request: Request): boolean {
  return request.count === 3 && request.text(2).toLowerCase() === 'reset'
}

function listLog({ reply, server }: ReadContext, request: Request): void {
  if (request.count > 3) {
    reply.error(subcommandArity(request))
    return
  }
  const count = request.count === 3 ? parseInteger(request.text(2)) : 10
  if (count === undefined) {
    reply.error(NOT_AN_INTEGER)
    return
  }
  const entries = server.aclLog.list(count)
  reply.array(entries.length)
  const nowMs = server.clock.wallMs()
  for (const entry of entries) writeLogEntry(reply, entry, nowMs)
}

function writeLogEntry(reply: ReplyWriter, entry: AclLogEntry, nowMs: number): void {
  reply.map(10)
  writeField(reply, 'count', entry.count)
  writeField(reply, 'reason', entry.reason)
  writeField(reply, 'context', entry.context)
  writeField(reply, 'object', entry.object)
  writeField(reply, 'username', entry.username)
  reply.bulk('age-seconds')
  reply.double(Math.max(0, nowMs - entry.updatedMs) / 1000)
  writeField(reply, 'client-info', entry.clientInfo)
  writeField(reply, 'entry-id', entry.entryId)
  writeField(reply, 'timestamp-created', entry.createdMs)
  writeField(reply, 'timestamp-last-updated', entry.updatedMs)
}

function save({ server }: CommandContext): Promise<Completion> {
  return server.aclFile.save().then((error) => {
    server.sharedUsers.saved()
    return (later) => answerFile(later.reply, error)
  })
}

/**
 * ACL LOAD waits for a write under way: it would read the file without changes that have been ordered before. Inside EXEC, whose commands
 * have nothing between them, the file is written once more and not read: it has the users that are in force then.
 */
function load(context: CommandContext): void | Promise<Completion> {
  const { aclFile, userEdits } = context.server
  if (!aclFile.isBusy) return userEdits.load(context)
  return context.inTransaction ? save(context) : aclFile.settled().then(() => load)
}

const OPEN = {
  flags: ['noscript', 'loading', 'stale'],
  categories: ['slow'],
  group: 'server',
  since: '6.0.0',
  complexity: 'O(1)',
} as const satisfies Partial<CommandData>

const RESTRICTED = {
  ...ADMIN,
  since: '6.0.0',
  complexity: 'O(N)',
} as const satisfies Partial<CommandData>

const HELP_ORDER = 'cat deluser dryrun getuser genpass list load log save setuser users whoami'

/** ACL and its subcommands. */
export const acl: CommandData = {
  ...CONTAINER,
  group: 'server',
  since: '6.0.0',
  summary: 'A container for ACL commands.',
  subcommands: {
    cat: {
      ...OPEN,
      arity: -2,
      syntax: '[<category>]',
      arguments: [arg.string('category', { optional: true })],
      summary: 'Lists the ACL categories, or the commands in a category.',
      help: ['Lists all categories, or the commands in the given category.'],
      guards: LISTING,
      handler: cat,
    },
    deluser: {
      ...RESTRICTED,
      arity: -3,
      syntax: '<username> [<username> ...]',
      arguments: [arg.string('username', { multiple: true })],
      summary: 'Deletes users and closes their connections.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      awaitsDisk: true,
      guards: { ...PLAIN, secret: 2, auditSecret: () => false },
      refuseInMulti,
      handler: delUser,
      warnings: delUserWarnings,
    },
    dryrun: {
      ...RESTRICTED,
      arity: -4,
      since: '7.0.0',
      syntax: '<username> <command> [<arg> ...]',
      arguments: [
        arg.string('username'),
        arg.string('command'),
        arg.string('arg', { optional: true, multiple: true }),
      ],
      summary: 'Checks whether a user can run a command, without running it.',
      guards: { ...QUERY, wraps: { at: () => 3 } },
      handler: dryRun,
    },
    genpass: {
      ...OPEN,
      arity: -2,
      syntax: '[<bits>]',
      arguments: [arg.integer('bits', { optional: true })],
      summary: 'Generates a random hexadecimal password.',
      help: ['Generates a random hexadecimal password (default: 256 bits).'],
      guards: PLAIN,
      handler: genPass,
    },
    getuser: {
      ...RESTRICTED,
      arity: 3,
      syntax: '<username>',
      arguments: [arg.string('username')],
      history: [
        ['6.2.0', 'Added channel patterns.'],
        ['7.0.0', 'Added selectors. Keys and channels are returned as rules instead of lists.'],
      ],
      summary: 'Shows the rules of a user.',
      guards: { ...LISTING, secret: 2 },
      handler: getUser,
    },
    list: {
      ...RESTRICTED,
      arity: 2,
      summary: 'Lists all users with their rules.',
      help: ['Lists all users with their rules, in ACL file format.'],
      guards: LISTING,
      handler: ({ reply, server }) => writeBulks(reply, server.users.list().map(describeUser)),
    },
    load: {
      ...RESTRICTED,
      arity: 2,
      summary: 'Reloads the ACL file.',
      help: ['Reloads the ACL file. If it has errors, nothing changes.'],
      awaitsDisk: true,
      guards: PLAIN,
      refuseInMulti,
      handler: load,
      warnings: loadWarnings,
    },
    log: {
      ...RESTRICTED,
      arity: -2,
      syntax: '[<count> | RESET]',
      arguments: [
        arg.oneOf('operation', [arg.integer('count'), arg.word('RESET')], { optional: true }),
      ],
      history: [['7.2.0', 'Added the entry ID and the creation and last-update timestamps.']],
      summary: 'Lists recent ACL denials and failed logins, or clears the log.',
      guards: { ...LISTING, isUnaudited: false },
      handler: log,
      read: listLog,
      isRead: (_server, request) => !isLogReset(request),
    },
    save: {
      ...RESTRICTED,
      arity: 2,
      summary: 'Writes the ACL file.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      awaitsDisk: true,
      guards: PLAIN,
      handler: save,
    },
    setuser: {
      ...RESTRICTED,
      arity: -3,
      syntax: '<username> <attribute> [<attribute> ...]',
      arguments: [arg.string('username'), arg.string('rule', { optional: true, multiple: true })],
      history: [
        ['6.2.0', 'Added channel patterns.'],
        ['7.0.0', 'Added selectors and key read/write permissions.'],
      ],
      summary: 'Creates a user, or modifies its rules.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      awaitsDisk: true,
      guards: { ...PLAIN, secret: 2, auditSecret: mayBePassword },
      refuseInMulti,
      handler: setUser,
      warnings: setUserWarnings,
    },
    users: {
      ...RESTRICTED,
      arity: 2,
      summary: 'Lists the names of all users.',
      guards: LISTING,
      handler: ({ reply, server }) => writeBulks(reply, server.users.names()),
    },
    whoami: {
      ...OPEN,
      arity: 2,
      summary: 'Returns the username of this connection.',
      guards: PLAIN,
      handler: ({ client, reply }) => reply.bulk(client.identity.user.name),
    },
    help: helpOf('acl', '6.0.0', HELP_ORDER.split(' ')),
  },
}
