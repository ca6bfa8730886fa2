import { definedUsers, readUsers } from '../../../access/acl/startup.ts'
import { trialAcl } from '../../assembly/trial-acl.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { ALL_COMMANDS } from '../../../commands/command/commands.ts'
import { CommandTable } from '../../../commands/command/table.ts'
import {
  findDirective,
  nearestName,
  type DirectiveName,
} from '../../../foundation/config/directives.ts'
import { isVariablePlace } from '../../../foundation/config/environment.ts'
import { configuredFiles, isReadOnce } from '../../../foundation/config/files.ts'
import { readHookKeys } from '../../../foundation/config/hook-settings.ts'
import { loadConfig, type LoadInput } from '../../../foundation/config/load.ts'
import { ConfigError } from '../../../foundation/config/parse.ts'
import { checkRoutes, listenerRouters } from '../../../foundation/config/routes.ts'
import { Config } from '../../../foundation/config/store.ts'
import { addValidators } from '../../../foundation/config/validators.ts'
import { checkTls } from '../../server.ts'
import { configuredIssuers } from '../../../access/token/verify/configured-issuers.ts'
import { TrustedIssuers } from '../../../access/token/verify/trusted-issuers.ts'
import { addUpstreamValidators, checkUpstreamFiles } from '../../../fleet/upstream/settings.ts'
import { DEV_DIR } from '../dev-profile.ts'
import { checkWrittenFiles } from '../written-files.ts'
import { portCollisions } from './ports.ts'

const MAX_INVALID = 20

/** Any other word suggests a file that is no configuration, and whose further lines may be a secret. */
const LIKE_A_DIRECTIVE = /^([A-Za-z][a-z_-]*|[A-Z][A-Z_-]*|)\d?$/

const CODES = ['ERR_CONFIG', 'ERR_ACL_FILE', 'ERR_DATA_DIR']

/** Runs a start or a check. Its error names all mistakes of the configuration, because each further attempt may cost a deploy. */
export async function reportingAllMistakes<T>(config: Config, run: () => Promise<T>): Promise<T> {
  try {
    for (const collision of portCollisions(config)) throw collision
    return await run()
  } catch (error) {
    if (!(error instanceof RespcastError && CODES.includes(error.code))) throw error
    throw combined([error, ...findMistakes(config)], config)
  }
}

/** Reads a configuration. @throws RespcastError Names its invalid statements, and the other mistakes that do not follow from those. */
export function loadReportingAll(input: LoadInput): Config {
  const invalid: ConfigError[] = []
  const config = new Config(
    loadConfig(input, (mistake) => {
      if (
        invalid.push(mistake) === MAX_INVALID ||
        !(findDirective(mistake.directive) ?? LIKE_A_DIRECTIVE.test(mistake.directive))
      )
        throw combined(invalid)
    }),
  )
  if (invalid.length === 0) return config
  const missing = invalid.map(
    ({ directive }) => directive && (findDirective(directive)?.name ?? nearestName(directive)),
  )
  const others = findMistakes(config).filter(
    (mistake) => !directivesOf(mistake).some((name) => missing.includes(name)),
  )
  throw combined([...invalid, ...others], config)
}

/** Runs the checks of a start, each whatever the others find. */
function findMistakes(original: Config): RespcastError[] {
  const config = original.copy()
  const mistakes: RespcastError[] = portCollisions(config)
  // A second read of a pipe would block.
  if (configuredFiles(config).some(({ kind, path }) => kind === 'input' && isReadOnce(path)))
    return mistakes
  addValidators(config)
  addUpstreamValidators(config)
  const rejected = [...config.mistakes()]
  mistakes.push(...rejected)
  const isRejected = (pattern: RegExp): boolean =>
    rejected.some(({ directive }) => pattern.test(directive))
  const checks = [
    ...accessChecks(config),
    () => new CommandTable(ALL_COMMANDS, config.lines('rename-command')),
    readHookKeys,
    ...(config.isConfigured
      ? [() => checkWrittenFiles(config, config.text('dir') === DEV_DIR)]
      : []),
    ...(isRejected(/^upstream/) ? [] : [checkUpstreamFiles]),
    ...(isRejected(/^(?!upstream).*tls/) ? [] : [checkTls]),
    ...listenerRouters(config).map((router) => () => checkRoutes(config, router)),
  ]
  for (const check of checks) {
    try {
      check(config)
    } catch (error) {
      if (!(error instanceof RespcastError)) throw error
      mistakes.push(error)
    }
  }
  return mistakes
}

/** The checks of users and issuers, in the order in which they have to run. */
function accessChecks(config: Config): (() => void)[] {
  const acl = trialAcl(config)
  const { clock, table, users } = acl
  let hasUsers = false
  const issuers = new TrustedIssuers([], {
    clock,
    fetch: () => Promise.reject(new Error('a check fetches no keys')),
    // A ceiling that is missing only because of another mistake is none.
    findUser: (name) => (hasUsers ? users.get(name) : users.default),
  })
  return [
    ...config.lines('user').map((line) => () => void definedUsers([line], { table, users })),
    () => {
      readUsers(acl)
      hasUsers = true
    },
    () => issuers.discard(issuers.prepare(configuredIssuers(config))),
  ]
}

/** @param mistakes At least one. */
function combined(mistakes: readonly RespcastError[], config?: Config): RespcastError {
  const first = mistakes[0] as RespcastError
  const all = mistakes.map((each) => (config ? withVariable(config, each) : each.message))
  // Two readers of a missing file fail in different system calls.
  const lines = [
    ...new Map(all.map((line) => [line.replace(/, (open|stat) '/, ''), line])).values(),
  ]
  const heading = lines.length > 1 ? [`the configuration has ${lines.length} mistakes:`] : []
  const message = [...heading, ...lines].join('\n  ')
  return message === first.message
    ? first
    : new RespcastError(first.code, message, { cause: first })
}

/** The subsystems name a directive, but the user may have set a variable. */
function withVariable(config: Config, mistake: RespcastError): string {
  const { message } = mistake
  const subjects = mistake instanceof ConfigError ? [] : directivesOf(mistake)
  const sources = subjects.flatMap((name) =>
    name === 'user'
      ? config.lines(name).map((_line, at) => config.lineSource(name, at))
      : config.source(name),
  )
  const places = new Set(sources.map(({ where }) => where).filter(isVariablePlace))
  return places.size > 0 ? `${[...places].join(', ')}: ${message}` : message
}

function directivesOf({ directives = [] }: RespcastError): DirectiveName[] {
  return directives.flatMap((each) => findDirective(each.split(' ')[0] ?? '')?.name ?? [])
}
