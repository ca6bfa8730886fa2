import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { loadConfig } from '../../../foundation/config/load.ts'
import { CONFIGURATION } from '../starter/init.ts'

/** The configuration of a `respcast token` command. */
export interface TokenConfiguration {
  /** `[file] [--directive value ...]` */
  readonly argv: readonly string[]
  /** Names the configuration; undefined if the command line names a file. */
  readonly note: string | undefined
  /** No file was named, but there is one in the current directory. */
  readonly isAmbiguous: boolean
}

/**
 * Chooses the configuration of `respcast token` and `respcast publish`: the file, flags or environment that were given, else `./respcast.conf`,
 * else the development profile.
 *
 * @param isForDev The token belongs to the development profile. A server that is started without a file uses that profile even next to
 *   a `respcast.conf`, so its tokens must keep working there.
 */
export function tokenConfiguration(argv: readonly string[], isForDev: boolean): TokenConfiguration {
  const [first = '--'] = argv
  if (!first.startsWith('--')) return { argv, note: undefined, isAmbiguous: false }
  const cwd = process.cwd()
  const isAmbiguous = existsSync(join(cwd, CONFIGURATION))
  const { isConfigured } = loadConfig({ argv, env: process.env, cwd })
  if (isAmbiguous && !isConfigured && !isForDev) {
    return { argv: [CONFIGURATION, ...argv], note: `using ./${CONFIGURATION}`, isAmbiguous }
  }
  const used = isConfigured ? 'the directives in flags and environment' : 'the development profile'
  const other = isAmbiguous
    ? `, not ./${CONFIGURATION}; pass that file as an argument to use it`
    : '; pass a configuration file as an argument to use another'
  return { argv, note: `using ${used}${other}`, isAmbiguous }
}
