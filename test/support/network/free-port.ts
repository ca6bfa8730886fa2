import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:net'

/** Services of the machine listen below. */
const FIRST = 12_000

/** Where Linux begins to give out ports by itself, unless it says otherwise. */
const USUAL_END = 32_768

/** As many processes can ask at once without meeting. */
const STRIPES = 16

/** A process locks a stripe by listening on this port plus the stripe's number. */
const FIRST_LOCK = 10_384

/** This process's ports are those of one remainder. */
let ownStripe: Promise<number> | undefined

/** Locks a stripe until the process exits. Vitest's pool id cannot select it: two workers can have the same one. */
async function lockStripe(): Promise<number> {
  for (let stripe = 0; stripe < STRIPES; stripe++) {
    const lock = await tryListen(FIRST_LOCK + stripe)
    lock?.unref()
    if (lock) return stripe
  }
  // With more processes than stripes, only their random starts keep them apart.
  return process.pid % STRIPES
}

/** The first port that the system gives to connections and to listeners on port 0. */
function endOfPorts(): number {
  try {
    const [low] = readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/)
    return Number(low) > FIRST + 1_000 ? Number(low) : USUAL_END
  } catch {
    return USUAL_END
  }
}

const COUNT = Math.floor((endOfPorts() - FIRST) / STRIPES)

/** Starts anywhere, so that a port of a run before, which may still have connections in TIME_WAIT, is rarely met. */
let next = Math.floor(Math.random() * COUNT)

/**
 * A port of 127.0.0.1 on which nobody listens, for a server that cannot be started on port 0.
 *
 * It stays free until it is used: the system gives it to no connection, this process does not answer it again soon, and other
 * test processes take theirs from another stripe.
 */
export async function freePort(): Promise<number> {
  const stripe = await (ownStripe ??= lockStripe())
  for (let tries = 0; tries < COUNT; tries++) {
    next = (next + 1) % COUNT
    const port = FIRST + next * STRIPES + stripe
    if (await isFree(port)) return port
  }
  throw new Error('no free port')
}

/** Runs of ports lie below {@link FIRST}, because a run among the stripes would take ports from other processes. */
const RUNS = { first: 10_400, perStripe: 25, length: 4 }
let nextRun = Math.floor(Math.random() * RUNS.perStripe)

/** The first of four consecutive free ports, with the guarantees of {@link freePort}. */
export async function freePortRun(): Promise<number> {
  const stripe = await (ownStripe ??= lockStripe())
  for (let tries = 0; tries < RUNS.perStripe; tries++) {
    nextRun = (nextRun + 1) % RUNS.perStripe
    const first = RUNS.first + (nextRun * STRIPES + stripe) * RUNS.length
    const ports = Array.from({ length: RUNS.length }, (_, offset) => first + offset)
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return first
  }
  throw new Error('no free run of ports')
}

async function isFree(port: number): Promise<boolean> {
  const server = await tryListen(port)
  if (server) await new Promise((resolve) => server.close(resolve))
  return server !== undefined
}

function tryListen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy())
  return new Promise((resolve) => {
    server.once('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}
