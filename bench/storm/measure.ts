/** Runs one storm against a newly started server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { itemsOf } from '../../server/fleet/upstream/replies.ts'
import { connectRaw, encodeCommand } from '../../test/support/wire/resp-client.ts'
import { askNode, textOf, waitUntil } from '../../test/support/topologies/ask-node.ts'
import { cpuSeconds } from '../../test/support/topologies/cpu-time.ts'
import { startOnLoadCore } from '../c-program.ts'
import type { Contender } from '../contenders.ts'
import { connectGenerator, type Trial } from '../latency/generator.ts'
import type { BenchServer } from '../servers.ts'
import { encodeScripts, LOGIN, MISSED, newUser, RETURN, ROLE } from './scripts.ts'

export const SCENARIOS = [
  {
    name: 'storm',
    scripts: RETURN,
    rules: ['history inbox.*', 'presence room.*'],
    hasTraffic: true,
  },
  { name: 'login', scripts: LOGIN, rules: [], hasTraffic: false },
] as const

/** Longer than `storm.c` keeps trying. */
const MAX_SECONDS = 120

export interface StormOptions {
  /** Holds the binaries `openload` and `storm`. */
  readonly folder: string
  readonly clients: number
  /** Clients that are connected already. With traffic, each gets one message a second. */
  readonly others: number
  readonly directives: readonly string[]
}

export interface Storm {
  readonly live: number
  /** Until all are live. */
  readonly seconds: number
  readonly retries: number
  /** Clients that resumed a TLS session. */
  readonly resumed: number
  readonly generatorBusy: number
  /** The server's CPU time during the storm, including the others' messages, per client. */
  readonly cpuMicroseconds: number
  readonly others: Trial | undefined
}

export async function measureStorm(
  contender: Contender,
  { scripts, rules, hasTraffic }: (typeof SCENARIOS)[number],
  options: StormOptions,
): Promise<Storm> {
  const { folder, clients, others } = options
  const { server, target } = await contender.start([ROLE, ...rules, ...options.directives])
  const stops: (() => unknown)[] = [() => server.stop()]
  try {
    const script = scripts[String(target.proto)]
    if (script === undefined) throw new Error(`${contender.name} has no storm script`)
    const users = Array.from({ length: clients }, (_, index) => newUser(index))
    const hasHistory = server.name === 'respcast' && rules.length > 0
    const position = hasHistory
      ? await publishMissed(
          server,
          users.map(({ inbox }) => inbox),
        )
      : ''
    const steps = users.map((user) => script(user, position))
    const file = join(folder, 'scripts')
    writeFileSync(file, encodeScripts(steps))
    const args = [Number(target.port), file, clients, steps[0]?.length ?? 0]
    if (target.tls === 1) args.push(await sessionOfAnotherProcess(contender, options))

    const load = { channels: others, subscribers: others }
    const generator = await connectGenerator(
      join(folder, 'openload'),
      { ...target, pid: server.pid, sleep: 1 },
      load,
    )
    stops.push(() => generator.stop())
    await generator.run(others, 1)

    // With a lower priority, the storm's own handshakes do not count towards the others' latency.
    const { child, nextLine } = startOnLoadCore([
      'chrt',
      '--idle',
      0,
      join(folder, 'storm'),
      ...args,
    ])
    stops.push(() => child.kill())
    await nextLine()
    const cpuBefore = cpuSeconds(server.pid)
    const [storm, traffic] = await Promise.all([
      nextLine().then((line) => {
        generator.endTrial()
        const cpuMicroseconds = ((cpuSeconds(server.pid) - cpuBefore) / clients) * 1e6
        return { ...(JSON.parse(line) as Storm), cpuMicroseconds }
      }),
      hasTraffic ? generator.run(others, MAX_SECONDS) : undefined,
    ])
    return { ...storm, others: traffic }
  } finally {
    for (const stop of stops.toReversed()) await stop()
  }
}

/** Publishes one message to each inbox. @returns The position before them. */
async function publishMissed(server: BenchServer, inboxes: readonly string[]): Promise<string> {
  let position = ''
  await waitUntil('history', async () =>
    /^[1-9]\d*-/.test((position = textOf(await askNode(server, 'XPOSITION')))),
  )
  const backend = await connectRaw(server.port)
  backend.send(Buffer.concat(inboxes.map((inbox) => encodeCommand('PUBLISH', inbox, MISSED))))
  await waitUntil('the recording', async () => {
    return itemsOf(await askNode(server, 'XRANGE', inboxes.at(-1) ?? '', '-', '+')).length > 0
  })
  backend.destroy()
  return position
}

/** After a deployment, clients hold the TLS session tickets of a process that has ended. @returns The file of one. */
async function sessionOfAnotherProcess(
  contender: Contender,
  { directives, folder }: StormOptions,
): Promise<string> {
  const session = join(folder, 'session')
  writeFileSync(session, '')
  const { server, target } = await contender.start(directives)
  // One client takes the first step of its script, the upgrade.
  const { child, nextLine } = startOnLoadCore([
    join(folder, 'storm'),
    Number(target.port),
    join(folder, 'scripts'),
    1,
    1,
    session,
  ])
  try {
    await nextLine()
    await nextLine()
    return session
  } finally {
    child.kill()
    await server.stop()
  }
}
