// @ts-check
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './build/steps.mjs'

/**
 * A benchmark, measurement or fault checker. The comment at the top of its file is its `--help`.
 *
 * @typedef {object} Program
 * @property {string} name
 * @property {string} summary
 * @property {string} file
 * @property {readonly string[]} [steps] The build steps that it needs; `server` by default.
 * @property {readonly string[]} [nodeFlags]
 */

/**
 * Returns the text of a file's first doc comment. Importing the file would run it.
 *
 * @param {string} file
 */
export function headerOf(file) {
  const [, comment = ''] = /\/\*\*(.*?)\*\//s.exec(readFileSync(join(ROOT, file), 'utf8')) ?? []
  return comment.replaceAll(/^ \* ?/gm, '').trim()
}

/** The checkers keep everything that every client saw. */
const LARGE_HEAP = ['--max-old-space-size=12000']

/**
 * The programs behind each npm script. The first is the default.
 *
 * @type {Readonly<Record<string, readonly Program[]>>}
 */
export const PROGRAMS = {
  bench: [
    {
      name: 'latency',
      summary: 'latency at fixed publish rates, and capacity',
      file: 'bench/latency/run.ts',
    },
    {
      name: 'fleet',
      summary: 'two gateways with and without history, beside Socket.IO',
      file: 'bench/fleet/run.ts',
    },
    {
      name: 'capacity',
      summary: "each Cluster primary's CPU by kind of work, and the sizing table",
      file: 'bench/capacity/run.ts',
    },
    {
      name: 'storm',
      summary: '10,000 clients that reconnect at once',
      file: 'bench/storm/run.ts',
    },
    {
      name: 'overload',
      summary: 'an overloaded gateway, with and without a lag limit',
      file: 'bench/latency/overload.ts',
    },
    {
      name: 'memory',
      summary: 'the memory of many channels with history, and of a large room',
      file: 'bench/memory.ts',
    },
    {
      name: 'interfaces',
      summary: 'each feature through each interface, on small and large inputs',
      file: 'bench/interfaces/run.ts',
    },
    {
      name: 'backend',
      summary: 'publishing through respcast/backend, beside node-redis',
      file: 'bench/backend/run.ts',
    },
    {
      name: 'network',
      summary: "round trips, a cursor's lag, and the upstream's cost per message",
      file: 'bench/network/run.ts',
      steps: ['server', 'client', 'bindings'],
    },
    {
      name: 'volume',
      summary: 'time, memory and stalls of each operation, route and list',
      file: 'bench/volume/run.ts',
      steps: ['server', 'bindings'],
    },
    {
      name: 'access',
      summary:
        'the token route in front of a slow PostgreSQL, a slow service and a tenant that hangs',
      file: 'bench/access/run.ts',
      steps: ['server', 'client'],
    },
    {
      name: 'rechecks',
      summary: 'rechecks among many sessions and records, and sign-outs beside a stalled gateway',
      file: 'bench/rechecks/run.ts',
    },
    {
      name: 'outbox',
      summary: "the outbox's cost to commits, its latency, and the rate at which it drains",
      file: 'bench/outbox/run.ts',
    },
    {
      name: 'reloads',
      summary: 'the reloads of open pages when one of two instances restarts or is killed',
      file: 'bench/reloads.ts',
      steps: ['server', 'client'],
    },
    {
      name: 'live-lists',
      summary: 'the queries of live lists, with and without sharedLoad',
      file: 'bench/live-lists.ts',
      steps: ['server', 'client'],
    },
  ],
  measure: [
    {
      name: 'churn',
      summary: 'memory after a million short-lived channels',
      file: 'bench/measure/churn.ts',
    },
    {
      name: 'size',
      summary: 'a bundled page beside Socket.IO, and the tarballs',
      file: 'bench/measure/size.ts',
      steps: ['package', 'man', 'page', 'console'],
    },
    {
      name: 'startup',
      summary: 'CPU time from start to ready',
      file: 'bench/measure/startup.ts',
      steps: ['server', 'bindings', 'page', 'console'],
    },
    {
      name: 'channels',
      summary: 'opening declared channels, and a recheck',
      file: 'bench/measure/channels.ts',
      steps: ['server', 'client'],
    },
  ],
  chaos: [
    {
      name: 'delivery',
      summary: 'message delivery under upstream and gateway faults',
      file: 'test/chaos/run.ts',
      nodeFlags: LARGE_HEAP,
    },
    {
      name: 'control',
      summary: 'shared users and revocations under faults',
      file: 'test/chaos/control/run.ts',
      nodeFlags: LARGE_HEAP,
    },
    {
      name: 'history',
      summary: 'history and presence under faults',
      file: 'test/chaos/follow/run.ts',
    },
    {
      name: 'publish',
      summary: 'publishing with retry while connections and gateways fail',
      file: 'test/chaos/publish/run.ts',
      steps: ['server', 'client', 'page', 'console'],
    },
    {
      name: 'outbox',
      summary: 'calls in PostgreSQL transactions, while relays, the database and the upstream fail',
      file: 'test/chaos/outbox/run.ts',
    },
    {
      name: 'client',
      summary: 'the client library against a model of its contract',
      file: 'test/property/client-model/run.ts',
      steps: [],
    },
    {
      name: 'live',
      summary: 'an application on two instances, whose live pages must equal its database',
      file: 'test/property/live-model/run.ts',
      steps: [],
    },
    {
      name: 'busy-day',
      summary: 'a day of revocations for a million users, in virtual time',
      file: 'test/chaos/busy-day/run.ts',
      steps: [],
      nodeFlags: ['--expose-gc'],
    },
    {
      name: 'rolling-restart',
      summary: 'restarting gateways behind a load balancer',
      file: 'test/chaos/restart/run.ts',
    },
    {
      name: 'deploy',
      summary: 'restarts and crashes of a single server that saves its history',
      file: 'test/chaos/deploy/run.ts',
      steps: ['server', 'client', 'page', 'console'],
    },
    {
      name: 'soak',
      summary: 'hostile clients against a server with a small heap',
      file: 'test/chaos/soak/run.ts',
    },
    {
      name: 'guards',
      summary: 'the guard matrix, without each guard in turn',
      file: 'test/chaos/guards/run.ts',
    },
    {
      name: 'fuzz',
      summary: 'random input to every parser',
      file: 'test/property/fuzz/run.ts',
      steps: [],
    },
  ],
}
