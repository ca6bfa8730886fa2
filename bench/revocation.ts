/**
 * Measures revocation among 100,000 live token sessions, in one process on the real code paths: connections without a socket,
 * tokens that are verified, a log that is on disk.
 *
 *     node --expose-gc --max-semi-space-size=8 bench/revocation.ts [sessions]
 *
 * The deploy files cap the young generation at the same size.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Connection } from '../server/net/transport/connection.ts'
import { connectRaw } from '../test/support/wire/resp-client.ts'
import { startServer, type TestGateway } from '../test/support/server.ts'
import { pingDuring } from './pinger.ts'
import { connectSessions, nextTurn, reply } from './sessions.ts'

const SESSIONS = Number(process.argv[2] ?? 100_000)
/** Each role has so many sessions. */
const PER_ROLE = 1_000
const ROUNDS = 20

function heapBytes(): number {
  if (!globalThis.gc) throw new Error('run with --expose-gc')
  globalThis.gc()
  globalThis.gc()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

let cpu = process.cpuUsage()

/** Prints times as a clock on the wall shows them, and what of the processor one round took since the last line. */
function show(what: string, milliseconds: readonly number[]): void {
  const { user, system } = process.cpuUsage(cpu)
  const cpuMs = ((user + system) / 1000 / milliseconds.length).toFixed(3)
  const sorted = milliseconds.toSorted((a, b) => a - b)
  const at = (share: number): string =>
    (sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] as number).toFixed(3)
  console.log(
    `${what.padEnd(58)} median ${at(0.5)} ms, p90 ${at(0.9)} ms, max ${at(1)} ms; processor ${cpuMs} ms`,
  )
  cpu = process.cpuUsage()
}

const connections: Connection[] = []

function connectRoles(
  server: TestGateway,
  count: number,
  roleOf: (i: number) => number,
): Promise<void> {
  return connectSessions(server, connections, count, async (i) => {
    const role = roleOf(i)
    const grants = { roles: [`r${role}`], group: `g${i < SESSIONS ? i % 100 : ''}` }
    const token = await server.mint(`user-${i}`, grants, { jti: `jti-${i}` })
    return { token, channels: ['news', `room:${role}`] }
  })
}

async function main(): Promise<void> {
  const server = await startServer({ directives: { 'auth-timeout': '60', maxclients: '1000000' } })
  const admin = await connectRaw(server.port)
  const bystander = await connectRaw(server.port)
  // The log is silent, but a disk that fails would make the figures worthless.
  server.core.log.error = (what: unknown) => console.error(what)
  for (let role = 0; role * PER_ROLE < SESSIONS; role++) {
    const rules = ['off', 'resetchannels', '&news', `&room:${role}`, '+subscribe']
    await reply(admin, 'ACL', 'SETUSER', `role:r${role}`, ...rules)
  }
  const before = heapBytes()
  const startMs = performance.now()
  await connectRoles(server, SESSIONS, (i) => Math.floor(i / PER_ROLE))
  const perSession = (heapBytes() - before) / SESSIONS
  const { tokens } = server.core
  console.log(
    `${tokens.size} sessions of two subscriptions each, made in ${((performance.now() - startMs) / 1000).toFixed(1)} s`,
  )
  console.log(
    `memory per session: ${(perSession / 1024).toFixed(2)} KB (client, parser, grant, subscriptions, indexes)`,
  )

  console.log(`held: ${await pingDuring(bystander, () => sleep(6_000))}`)
  const publish = async (): Promise<void> => {
    for (let i = 0; i < 5; i++) {
      await reply(admin, 'PUBLISH', 'news', 'to all')
      while (connections.at(-1)?.client.output.itemCount !== 0) await nextTurn()
    }
  }
  console.log(`5 messages to all: ${await pingDuring(bystander, publish)}`)

  const actor = { user: 'bench', address: '' }
  cpu = process.cpuUsage()
  const enforced: number[] = []
  const durable: number[] = []
  for (let i = 0; i < ROUNDS; i++) {
    const read = tokens.revocation.read(['SUB', `user-${i}`])
    if ('error' in read) throw new Error(read.error)
    const callMs = performance.now()
    const done = tokens.revocation.revoke(read.order, actor)
    enforced.push(performance.now() - callMs)
    await done
    durable.push(performance.now() - callMs)
  }
  show('SUB that hits 1: in force and its session cut', enforced)
  show('SUB that hits 1: on disk (fsync)', durable)

  const replies: number[] = []
  for (let i = 0; i < ROUNDS; i++)
    replies.push(await reply(admin, 'TOKEN', 'REVOKE', 'SUB', `user-${100 + i}`))
  show('SUB that hits 1: reply over TCP', replies)
  const nobody: number[] = []
  for (let i = 0; i < ROUNDS; i++)
    nobody.push(await reply(admin, 'TOKEN', 'REVOKE', 'SUB', `nobody-${i}`))
  show('SUB that hits nobody: reply over TCP', nobody)

  const edits: number[] = []
  const swept: number[] = []
  // The last role may be smaller; those of the first rounds are left out.
  const roles = Math.floor(SESSIONS / PER_ROLE)
  for (let role = 1; role < Math.min(11, roles / 2); role++) {
    const sizeBefore = tokens.size
    edits.push(await reply(admin, 'ACL', 'SETUSER', `role:r${role}`, 'resetchannels', '&news'))
    // All are closed before the reply; what is left to do is to hand their last pushes to the sockets.
    const sentMs = performance.now()
    await nextTurn()
    swept.push(performance.now() - sentMs)
    if (sizeBefore - tokens.size !== PER_ROLE) throw new Error(`hit ${sizeBefore - tokens.size}`)
  }
  show(`role edit that hits ${PER_ROLE}: reply, and all of them cut`, edits)
  show(`role edit that hits ${PER_ROLE}: last push and close handed over`, swept)

  const channel: number[] = []
  for (let role = Math.ceil(roles / 2); role < Math.min(roles, Math.ceil(roles / 2) + 10); role++) {
    channel.push(await reply(admin, 'TOKEN', 'REVOKE', 'CHANNEL', `room:${role}`, 'PERSIST'))
  }
  show(`CHANNEL that hits ${PER_ROLE}: reply, and all of them cut`, channel)
  show('GROUP that hits about 900: reply, and all of them cut', [
    await reply(admin, 'TOKEN', 'REVOKE', 'GROUP', 'g7'),
  ])
  // Others take the places of those that were cut, in the role that has kept its channels.
  await connectRoles(server, SESSIONS - tokens.size, () => 0)
  const left = tokens.size
  // Sessions of one key are cut in the order of their logins.
  const lastCut = async (): Promise<void> => {
    const sentMs = performance.now()
    while (connections.at(-1)?.client.closed === false) await nextTurn()
    console.log(
      `ALL that hits ${left}: last one cut after ${(performance.now() - sentMs).toFixed(0)} ms`,
    )
  }
  const took = await pingDuring(bystander, () =>
    Promise.all([lastCut(), reply(admin, 'TOKEN', 'REVOKE', 'ALL')]),
  )
  console.log(`ALL that hits ${left}: reply, and all of them forgotten: ${took}`)
  if (tokens.size > 0) throw new Error('sessions are left')
  for (const connection of connections) connection.peerClosed()
  admin.destroy()
  bystander.destroy()
  await server.stop()
}

await main()
