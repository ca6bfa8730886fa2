import { statSync } from 'node:fs'
import { join } from 'node:path'
import * as task from '../../../shared/operations/access-tasks.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { command, TestCore, type TestClient } from '../../support/core/test-core.ts'
import { Dice } from '../../support/model/dice.ts'
import { tokenFor } from '../../support/token/tokens.ts'

export interface Plan {
  readonly seed: number
  readonly seconds: number
  readonly perSecond: number
  readonly users: number
  /** `jwt-max-lifetime`, which every token uses up. */
  readonly lifetimeSeconds: number
  /** For the token log and the audit log. */
  readonly dir: string
}

/** The state after a multiple of the lifetime. */
export interface Sample {
  readonly seconds: number
  readonly records: number
  readonly logBytes: number
}

export interface Outcome {
  calls: number
  /** Logins with a revoked token. */
  replays: number
  readonly violations: string[]
}

/** A token that a call has revoked, and a channel that it granted. */
interface Revoked {
  readonly token: string
  readonly channel: string
}

const CHANGES: readonly ((
  user: string,
  channel: string,
  options: task.CutoffOptions,
) => task.TaskCommand)[] = [
  (user, _channel, options) => task.recheck(user, options),
  (user, _channel, options) => task.signOut(user, options),
  (user, channel, options) => task.removeMember(channel, user, options),
  (_user, channel, options) => task.recheckChannel(channel, options),
]

/** The default of `jwt-leeway`: a token logs in for this long after its expiry. */
const LEEWAY_SECONDS = 5

/**
 * Makes mixed changes on a server with a fake clock. One call of each second concerns an open page, which must lose its channel. That
 * page's token is tried again at once, at a random time and in its last second. A new token must work.
 */
export async function runDay(plan: Plan, onSample: (sample: Sample) => void): Promise<Outcome> {
  const { seconds, perSecond, users, lifetimeSeconds, dir } = plan
  const dice = new Dice(plan.seed)
  const { log, lines } = recordedLog()
  const logPath = join(dir, 'token.log')
  const directives = {
    'jwt-max-lifetime': `${lifetimeSeconds}`,
    'token-log-file': logPath,
    'token-audit-file': join(dir, 'token-audit.log'),
    'auth-failure-delay': '0',
  }
  const core = new TestCore(directives, log)
  await core.openRevocations(false)
  let backends: TestClient[] = []
  const outcome: Outcome = { calls: 0, replays: 0, violations: [] }
  const due = new Map<number, Revoked[]>()

  const mint = (sub: string, channel: string): string => {
    const iat = core.clock.wallMs() / 1000
    return tokenFor({ channels: [channel] }, { sub, iat, exp: iat + lifetimeSeconds })
  }
  const open = async ({ token, channel }: Revoked): Promise<TestClient> => {
    const page = core.connect({ transport: 'websocket' })
    await page.sendAndWait('AUTH', 'jwt', token)
    if (!page.client.closed) await page.sendAndWait('SUBSCRIBE', channel)
    return page
  }
  const check = (page: TestClient, isLive: boolean, problem: string): void => {
    const { closed, subscriptions } = page.client
    if ((!closed && subscriptions.any) !== isLive) outcome.violations.push(problem)
  }
  const tryToken = async (revoked: Revoked, works: boolean, problem: string): Promise<void> => {
    const page = await open(revoked)
    check(page, works, problem)
    page.connection.peerClosed()
  }

  for (let second = 1; second <= seconds; second++) {
    // A test connection keeps all of its output, which would look like a leak.
    if (second % 60 === 1) {
      for (const { connection } of backends) connection.peerClosed()
      backends = Array.from({ length: perSecond }, () => core.connect())
    }
    const targets = backends.map(() => {
      const user = dice.below(users)
      // Ten users share a room.
      return { user: `user-${user}`, channel: `room:${Math.floor(user / 10)}` }
    })
    const { user, channel } = targets[0] as (typeof targets)[number]
    const revoked = { token: mint(user, channel), channel }
    const page = await open(revoked)
    check(page, true, `second ${second}: a token did not work before its revocation`)

    const options = { beforeMs: core.clock.wallMs() }
    for (const [at, each] of targets.entries())
      backends[at]?.write(command(...dice.pick(CHANGES)(each.user, each.channel, options)))
    for (const backend of backends) {
      await backend.settled()
      const reply = backend.read()
      outcome.calls++
      if (!reply.startsWith(':')) outcome.violations.push(`second ${second}: ${reply}`)
    }
    check(page, false, `second ${second}: a page kept its channel`)
    page.connection.peerClosed()

    for (const later of [0, dice.below(lifetimeSeconds), lifetimeSeconds + LEEWAY_SECONDS - 1])
      due.set(second + later, [...(due.get(second + later) ?? []), revoked])
    for (const each of due.get(second) ?? []) {
      await tryToken(each, false, `second ${second}: a revoked token worked`)
      outcome.replays++
    }
    due.delete(second)

    core.clock.advance(1000)
    const fresh = { token: mint(user, channel), channel }
    await tryToken(fresh, true, `second ${second}: a new token did not work`)
    for (const { level, msg } of lines.splice(0))
      if (level === 'error' || msg.includes('their quota')) outcome.violations.push(msg)
    if (second % lifetimeSeconds > 0) continue
    const { size: records } = core.tokens.revocations
    onSample({ seconds: second, records, logBytes: statSync(logPath).size })
  }
  await core.stop()
  return outcome
}
