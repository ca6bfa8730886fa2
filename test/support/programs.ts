import { chooseUpstream } from '../../scripts/test-tools.mjs'

export { compareVersions, findChromium, findProgram, versionOf } from '../../scripts/test-tools.mjs'

/** Servers that can be an upstream. */
export type Program = 'valkey-server' | 'redis-server'

/** The server of all tests that need one. */
export const UPSTREAM = chooseUpstream() as Program

/** The command-line client that comes with {@link UPSTREAM}. */
export const UPSTREAM_CLI = UPSTREAM.replace('server', 'cli')

/** The load generator that comes with {@link UPSTREAM}. */
export const UPSTREAM_BENCHMARK = UPSTREAM.replace('server', 'benchmark')
