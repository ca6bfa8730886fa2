import { chooseUpstream, compareVersions, versionOf } from '../../../scripts/test-tools.mjs'

export { compareVersions, findChromium, findProgram } from '../../../scripts/test-tools.mjs'

/** Servers that can be an upstream. */
export type Program = 'valkey-server' | 'redis-server'

/** The server of all tests that need one. */
export const UPSTREAM = chooseUpstream() as Program

/** The command-line client that comes with {@link UPSTREAM}. */
export const UPSTREAM_CLI = UPSTREAM.replace('server', 'cli')

/** The load generator that comes with {@link UPSTREAM}. */
export const UPSTREAM_BENCHMARK = UPSTREAM.replace('server', 'benchmark')

/** Reports whether a server is Redis 7.0, which lacks CLIENT SETINFO, WAITAOF and `cluster-ping-interval`. */
export function isRedis70(program: Program = UPSTREAM): boolean {
  return compareVersions(versionOf(program), '7.2') < 0
}

/** The ACL rule for CLIENT SETINFO, if {@link UPSTREAM} accepts it. */
export function setInfoRule(): string[] {
  return isRedis70() ? [] : ['+client|setinfo']
}
