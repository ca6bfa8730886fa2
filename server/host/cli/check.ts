import { checkRoutes, listenerRouters } from '../../foundation/config/routes.ts'
import type { Config } from '../../foundation/config/store.ts'
import { valueWarnings } from '../../foundation/config/warnings/value-warnings.ts'
import type { ValueWarning } from '../../foundation/config/warnings/warning.ts'
import { checkTls } from '../server.ts'
import { readConfig, withOfflineCore } from './configuration.ts'
import { CLOSED_TO_BROWSERS, isClosedToBrowsers } from './browsers.ts'
import { openingsOf, thisMachine, type Opening } from './openings.ts'
import { reportingAllMistakes } from './startup/mistakes.ts'
import { parse } from './syntax/parse.ts'
import { CHECK } from './syntax/table.ts'
import { checkWrittenFiles } from './written-files.ts'

/** A configuration with which a server would start. */
interface Checked {
  /** What is open all the same. */
  readonly openings: readonly Opening<string>[]
  /** The directive `upstream`. */
  readonly upstream: string
  /** Its WebSocket lets nobody in. */
  readonly isWithoutBrowsers: boolean
}

/**
 * Reads and checks the configuration and the files that it names, and starts nothing. It writes and fetches nothing.
 *
 * @param argv `[file] [--directive value ...]`
 * @param warn Gets the value warnings first, because they may explain the error that follows.
 * @throws RespcastError The fault that keeps a server from starting with it; the network is not checked.
 */
export async function checkConfiguration(
  argv: readonly string[],
  warn: (warning: ValueWarning) => void = () => {},
): Promise<Checked> {
  const { config, dev } = readConfig(argv, undefined, true)
  for (const warning of valueWarnings(config)) warn(warning)
  return reportingAllMistakes(config, () => inspect(config, dev !== undefined))
}

function inspect(config: Config, createsDir: boolean): Promise<Checked> {
  checkWrittenFiles(config, createsDir)
  const fetchNothing = (): Promise<never> =>
    Promise.reject(new Error('--check does not fetch keys'))
  return withOfflineCore(
    config,
    (core) => {
      checkTls(core.config)
      for (const router of listenerRouters(config)) checkRoutes(config, router)
      return {
        openings: openingsOf(core, thisMachine()),
        upstream: core.config.text('upstream'),
        isWithoutBrowsers: isClosedToBrowsers(core.config),
      }
    },
    fetchNothing,
  )
}

/**
 * `respcast --check [--strict] [file] [--directive value ...]`: one line to standard error for each thing that is open.
 *
 * @returns The exit code: 0, or with `--strict` 1 if something is open.
 * @throws RespcastError As {@link checkConfiguration}.
 */
export async function check(args: readonly string[]): Promise<number> {
  const { flags, argv } = parse(CHECK, args)
  let warnings = 0
  const warn = ({ directive, text }: ValueWarning): void => {
    warnings++
    process.stderr.write(`warning: ${directive}: ${text}\n`)
  }
  const { openings, upstream, isWithoutBrowsers } = await checkConfiguration(argv, warn)
  for (const opening of openings) warn(opening)
  if (warnings > 0 && flags['--strict']) {
    process.stderr.write(`respcast: warnings treated as errors (--strict): ${warnings}\n`)
    return 1
  }
  process.stdout.write('The configuration is valid.\n')
  if (isWithoutBrowsers) process.stdout.write(`${CLOSED_TO_BROWSERS}\n`)
  if (upstream !== '')
    process.stdout.write(`The connection to the upstream ${upstream} was not tested.\n`)
  return 0
}
