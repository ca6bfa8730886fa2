import { findProgram } from '../../support/programs.ts'
import { startRedisServer, type RunningServer } from '../../support/redis-servers.ts'

const PROGRAM = findProgram('valkey-server', 'redis-server')

/** In CI a missing requirement fails the tests that need it; elsewhere it skips them. */
export const IS_CI = process.env['CI'] === 'true'

/** Tests that need an upstream can run. */
export const HAS_UPSTREAM = PROGRAM !== undefined || IS_CI

/** Starts an empty Valkey or Redis. */
export function startUpstream(): Promise<RunningServer> {
  if (PROGRAM === undefined) throw new Error('neither valkey-server nor redis-server is installed')
  return startRedisServer(PROGRAM)
}
