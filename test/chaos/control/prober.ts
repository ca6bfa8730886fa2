import { setTimeout as wait } from 'node:timers/promises'
import type { Access, OrderKind, Probe } from '../checker/control-history.ts'
import type { Recorder } from '../checker/recorder.ts'
import { shownPlain } from '../../support/wire/ask.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import { PROBED_CHANNELS, SERVICE } from './names.ts'
import { Operator } from './operator.ts'

/** The number of most recently changed subjects, users and channels that are probed after each fault. */
const RECENT = 24

/** Probes in flight at one gateway. */
const AT_ONCE = 16

/** A fenced gateway decides nothing. It is asked again so often, at this interval in ms. */
const MOST_TRIES = 100
const RETRY_MS = 200

/** Tries logins and subscriptions that scripted changes have affected, and records the results for the checker. */
export class Prober {
  readonly all: Probe[] = []
  /** By target, the least recently changed first. */
  readonly #watched = new Map<string, () => Access[]>()
  readonly #passwords: string[] = [SERVICE.initialPassword]
  readonly #recorder: Recorder
  readonly #gateways: readonly GatewayProcess[]

  constructor(recorder: Recorder, gateways: readonly GatewayProcess[]) {
    this.#recorder = recorder
    this.#gateways = gateways
  }

  /** Includes the target of a change in later probes. Call it before the change is made. */
  watch(kind: OrderKind): void {
    switch (kind.type) {
      case 'revoke-sub':
      case 'revoke-tokens': {
        const [{ sub }, oldMs] = [kind, Date.now()]
        this.#add(`sub ${sub}`, () =>
          [oldMs, Date.now()].map((issuedMs) => ({ type: 'token', sub, issuedMs })),
        )
        break
      }
      case 'revoke-channel':
        this.#add(`channel ${kind.channel}`, () => [{ type: 'channel', channel: kind.channel }])
        break
      case 'role':
      case 'delete-role':
        this.#add(`role ${kind.role}`, () =>
          PROBED_CHANNELS.map((channel) => ({ type: 'role', role: kind.role, channel })),
        )
        break
      case 'password':
        this.#passwords.push(kind.password)
        this.#add(`user ${kind.user}`, () =>
          [...new Set([SERVICE.initialPassword, ...this.#passwords.slice(-3)])].map((password) => ({
            type: 'password',
            user: kind.user,
            password,
          })),
        )
        break
      case 'lift':
      case 'grow':
      case 'kill':
        throw new Error(`'${kind.type}' cannot be probed`)
    }
  }

  /** Probes the most recent changes at these gateways, by default at all. */
  probeRecent(indexes: readonly number[] = [...this.#gateways.keys()]): Promise<void> {
    return this.#probe(indexes, [...this.#watched.values()].slice(-RECENT))
  }

  /** Probes every change of the run at all gateways. */
  probeAll(): Promise<void> {
    return this.#probe([...this.#gateways.keys()], [...this.#watched.values()])
  }

  #add(target: string, accesses: () => Access[]): void {
    this.#watched.delete(target)
    this.#watched.set(target, accesses)
  }

  async #probe(indexes: readonly number[], targets: readonly (() => Access[])[]): Promise<void> {
    await Promise.all(
      indexes.map(async (at) => {
        const left = targets.flatMap((accesses) => accesses())
        while (left.length > 0)
          await Promise.all(left.splice(-AT_ONCE).map((access) => this.#probeOne(at, access)))
      }),
    )
  }

  /** @throws Error The gateway neither allows nor denies the access. */
  async #probeOne(at: number, access: Access): Promise<void> {
    const place = `g${at}`
    for (let tries = 1; ; tries++) {
      const sent = this.#recorder.moment()
      const reply = await attempt(this.#gateways[at] as GatewayProcess, access)
      const isAllowed = !reply.startsWith('-')
      if (isAllowed || /^-(?:WRONGPASS|NOPERM) /.test(reply)) {
        this.all.push({ place, access, sent, answered: this.#recorder.moment(), isAllowed })
        return
      }
      if (tries === MOST_TRIES) throw new Error(`${place}: ${JSON.stringify(access)}: ${reply}`)
      await wait(RETRY_MS)
    }
  }
}

/** @returns The last reply; errors begin with `-`. */
async function attempt(gateway: GatewayProcess, access: Access): Promise<string> {
  const credentials = await credentialsFor(gateway, access)
  // In RESP2 the confirmation of a subscription is an ordinary reply.
  const client = await Operator.connect(gateway.port, 2)
  try {
    const login = shownPlain(await client.ask('AUTH', ...credentials))
    if (login !== 'OK' || !('channel' in access)) return login
    return shownPlain(await client.ask('SUBSCRIBE', access.channel))
  } catch (error) {
    // A change that arrives between the two commands can close the connection.
    return `-${String(error)}`
  } finally {
    client.close()
  }
}

async function credentialsFor(gateway: GatewayProcess, access: Access): Promise<string[]> {
  switch (access.type) {
    case 'password':
      return [access.user, access.password]
    case 'token':
      return ['jwt', await gateway.mint(access.sub, { channels: ['*'] }, access.issuedMs)]
    case 'role':
      return ['jwt', await gateway.mint('probe', { roles: [access.role] })]
    case 'channel':
      return ['jwt', await gateway.mint('probe', { channels: [access.channel] })]
  }
}
