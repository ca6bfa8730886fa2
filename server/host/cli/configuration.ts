import { systemClock } from '../../foundation/base/clock.ts'
import { loadConfig } from '../../foundation/config/load.ts'
import { Config } from '../../foundation/config/store.ts'
import { logValueWarnings } from '../../foundation/config/warnings/value-warnings.ts'
import { createCore, type Core } from '../core.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { silentLog, type Logger } from '../../foundation/base/log.ts'
import type { Fetch } from '../../access/token/verify/key-fetch.ts'
import { networkFetch } from '../../access/token/verify/network-fetch.ts'
import {
  devDefaultUser,
  devHistory,
  devIsolation,
  devPresence,
  prepareDevProfile,
  type DevProfile,
} from './dev-profile.ts'
import { loadReportingAll } from './startup/mistakes.ts'

/** A configuration, and the development profile if that is part of it. */
export interface Configuration {
  readonly config: Config
  readonly dev: DevProfile | undefined
}

/**
 * Reads the configuration of file, environment and command line; without one, or with nothing but an upstream, that of the
 * development profile.
 *
 * @param argv `[file] [--directive value ...]`
 * @param devPassword The admin password of the development profile; random by default.
 * @param readOnly Do not create the development key.
 * @throws RespcastError The configuration cannot be used.
 */
export function readConfig(
  argv: readonly string[],
  devPassword?: string,
  readOnly = false,
): Configuration {
  const input = { env: process.env, cwd: process.cwd() }
  const given = loadReportingAll({ ...input, argv })
  if (given.isConfigured) return { config: given, dev: undefined }
  const last =
    given.text('upstream') === ''
      ? [...devHistory(given), ...devPresence(given)]
      : devIsolation(given)
  const dev = prepareDevProfile(input.cwd, devPassword, readOnly)
  const env = { ...input.env, ...dev.env }
  const load = (...more: string[]): Config =>
    new Config(loadConfig({ ...input, env, argv: [...dev.argv, ...argv, ...last, ...more] }))
  // The upstream's password file may be relative to the profile's `dir`.
  const config = load()
  const closing = devDefaultUser(config, readOnly)
  return { config: closing.length === 0 ? config : load(...closing), dev }
}

/** Handles SIGHUP: runs {@link Config.reload}, and logs what it did and what it could not do. */
export function reloadConfiguration(config: Config, log: Logger): void {
  let reloaded
  try {
    reloaded = config.reload()
  } catch (error) {
    if (!(error instanceof RespcastError)) throw error
    reloaded = error.message
  }
  if (typeof reloaded === 'string') {
    log.error({ reason: reloaded }, 'configuration reload failed: no changes were applied')
    return
  }
  const { changed, atNextStart, pipes, kept, reverted } = reloaded
  log.info({ changed }, 'configuration reloaded')
  logValueWarnings(config, log)
  const warn = (directives: readonly string[], text: string): void => {
    if (directives.length > 0) log.warn({ directives }, text)
  }
  warn(atNextStart, 'some changed directives require a restart')
  warn(pipes, 'pipes cannot be read again: changes to these files require a restart')
  warn(reverted, 'the reload reverted values that were set with CONFIG SET')
  warn(kept, 'credentials from CONFIG SET override the configuration until the next restart')
}

/**
 * Runs something in a core without listeners, as a server with this configuration would have it; without a configuration that
 * of the development profile.
 *
 * @param source `[file] [--directive value ...]`, or the configuration read from them.
 * @param fetchKeys Gets key sets from URLs.
 * @throws RespcastError The configuration cannot be used.
 */
export async function withOfflineCore<T>(
  source: readonly string[] | Config,
  run: (core: Core) => T | Promise<T>,
  fetchKeys: Fetch = networkFetch,
): Promise<T> {
  const core = createCore({
    config: source instanceof Config ? source : readConfig(source).config,
    clock: systemClock,
    log: silentLog(),
    fetch: fetchKeys,
    random: Math.random,
    atEndOfTurn: () => {},
    shutdown: () => {},
  })
  try {
    await core.start({ readOnly: true })
    return await run(core)
  } finally {
    await core.stop()
  }
}
