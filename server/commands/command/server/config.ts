import * as arg from '../argument.ts'
import { toByteString } from '../../../foundation/base/byte-string.ts'
import { findDirective, mayHoldSecret } from '../../../foundation/config/directives.ts'
import { warningsOfDuration } from '../../../foundation/config/warnings/duration-warnings.ts'
import { resetHookStatistics } from '../../stats/hooks.ts'
import type { Request } from '../../../core/resp/request.ts'
import { textsFrom } from '../arguments.ts'
import { ADMIN, CONTAINER, helpOf } from '../container.ts'
import type { CommandContext, Completion, Services, WarningContext } from '../context.ts'
import { SYNTAX_ERROR } from '../error-texts.ts'
import { LISTING, PLAIN } from '../guards/description.ts'
import { writeFields } from '../replies.ts'
import { answerReviewed } from '../reviewed.ts'
import type { CommandData } from '../spec.ts'

function get({ reply, server }: CommandContext, request: Request): void {
  writeFields(reply, server.config.get(textsFrom(request, 2)))
}

function set(context: CommandContext, request: Request): void | Promise<Completion> {
  const { reply, server } = context
  if (request.count % 2 !== 0) {
    reply.error(SYNTAX_ERROR)
    return
  }
  const pairs: [string, string][] = []
  for (let i = 2; i < request.count; i += 2) pairs.push([request.text(i), request.text(i + 1)])
  const error = server.config.set(pairs)
  if (error === undefined) return answerReviewed(context, (later) => later.ok())
  reply.error(`ERR ${error}`)
}

function setWarnings(context: WarningContext, request: Request): string[] {
  const words = textsFrom(request, 2)
  const names = words.filter((_word, at) => at % 2 === 0)
  const ofValues = names.flatMap((name, at) => warningsOfDuration(name, Number(words[2 * at + 1])))
  return [...ofValues.map(({ text }) => text), ...scopeWarnings(context, names)]
}

function scopeWarnings({ server }: WarningContext, names: readonly string[]): string[] {
  const { worker, config: settings } = server
  if (worker)
    return [
      'The change is local to this worker, and will not survive a restart. Edit the configuration and send SIGHUP',
    ]
  const warnings =
    settings.text('upstream') === ''
      ? []
      : ['The change is local to this gateway. Repeat it at each gateway']
  const changed = names.map((name) => findDirective(name)?.name)
  const lost = settings.unsaved().filter(({ name }) => changed.some((each) => each === name))
  if (lost.length === 0) return warnings
  const winner = lost.find(({ overridesFile }) => overridesFile)
  const usual =
    settings.file === undefined ? 'add it to the flags or the environment' : 'run CONFIG REWRITE'
  const remedy = winner
    ? `change ${winner.name} where it is set at startup: ${toByteString(winner.where)}`
    : usual
  return [...warnings, `The change will not survive a restart. To keep it, ${remedy}`]
}

function resetStat({ reply, server }: CommandContext): void {
  server.counters.reset()
  server.load.reset()
  server.samples.reset()
  resetHookStatistics(server.hooks)
  for (const command of server.table.all()) command.resetStatistics()
  reply.ok()
}

/** The reason why CONFIG REWRITE cannot work on this server; undefined if it can. */
export function whyNoRewrite({ config: settings, worker }: Services): string | undefined {
  // Each worker has its own CONFIG SET values, and a client cannot choose its worker.
  if (worker) return 'CONFIG REWRITE is not available with workers. Edit the file and send SIGHUP'
  return settings.file === undefined ? 'The server is running without a config file' : undefined
}

function rewrite({ reply: now, server }: CommandContext): void | Promise<Completion> {
  const refusal = whyNoRewrite(server)
  if (refusal !== undefined) return now.error(`ERR ${refusal}`)
  return server.configFile.rewrite().then((error) => ({ reply }) => {
    server.sharedUsers.saved()
    if (error === undefined) reply.ok()
    else reply.error(`ERR ${error}`)
  })
}

/**
 * CONFIG SET name value ...: the value of a directive that may hold a secret, and of a name that is no directive, which may
 * be a slip. Of arguments that are no pairs nothing is shown but the first name.
 */
function isSecretValue(request: Request, index: number): boolean {
  if (index < 3) return false
  if (request.count % 2 !== 0) return true
  return index % 2 === 1 && mayHoldSecret(request.text(index - 1))
}

const COMMON = {
  ...ADMIN,
  since: '2.0.0',
  complexity: 'O(1)',
} as const satisfies Partial<CommandData>

/** CONFIG and its subcommands. */
export const config: CommandData = {
  ...CONTAINER,
  group: 'server',
  since: '2.0.0',
  summary: 'A container for configuration commands.',
  subcommands: {
    get: {
      ...COMMON,
      arity: -3,
      syntax: '<pattern>',
      arguments: [arg.string('parameter', { multiple: true })],
      history: [['7.0.0', 'Added support for multiple patterns.']],
      summary: 'Returns directives and their values.',
      help: ['Returns the matching directives and their values.'],
      guards: LISTING,
      handler: get,
    },
    set: {
      ...COMMON,
      arity: -4,
      syntax: '<directive> <value>',
      arguments: [
        arg.block('data', [arg.string('parameter'), arg.string('value')], { multiple: true }),
      ],
      history: [['7.0.0', 'Added support for multiple directives.']],
      summary: 'Sets one or more directives atomically.',
      help: ['Sets a directive.'],
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: { ...PLAIN, secret: isSecretValue },
      handler: set,
      warnings: setWarnings,
    },
    resetstat: {
      ...COMMON,
      arity: 2,
      summary: 'Resets the statistics reported by INFO.',
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: PLAIN,
      handler: resetStat,
    },
    rewrite: {
      ...COMMON,
      arity: 2,
      since: '2.8.0',
      summary: 'Writes the configuration file.',
      awaitsDisk: true,
      tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
      guards: PLAIN,
      handler: rewrite,
    },
    help: helpOf('config', '5.0.0'),
  },
}
