import { once } from 'node:events'
import { statSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { attach } from '../../../server/index.ts'
import { defineChannels } from '../../../server/backend/index.ts'
import { FakeClock } from '../../support/core/fake-clock.ts'
import { recordedLog } from '../../support/core/recorded-log.ts'
import { Dice } from '../../support/model/dice.ts'
import { connectWebSocket } from '../../support/wire/resp-client.ts'

export interface Plan {
  readonly seed: number
  readonly seconds: number
  readonly perSecond: number
  readonly users: number
  /** `jwt-max-lifetime`, which every token uses up. Without it, the server gets no directive. */
  readonly lifetimeSeconds?: number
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

const CHANGES = [
  (respcast, user) => respcast.recheck(user),
  (respcast, user) => respcast.signOut(user),
  (respcast, user, channel) => respcast.removeMember(channel, user),
  (respcast, _user, channel) => respcast.recheckChannel(channel),
]

/** The default of `jwt-leeway`: a token logs in for this long after its expiry. */
const LEEWAY_SECONDS = 5

/**
 * Makes mixed changes through `attach`, in the working folder and with a fake clock. One call of each second concerns an open page, which
 * must lose its channel. That page's token is tried again at once, at a random time and in its last second. A new token must work.
 */
export async function runDay(plan: Plan, onSample: (sample: Sample) => void): Promise<Outcome> {
  const [clock, real] = [new FakeClock(Date.now()), { ...systemClock }]
  clock.advance(1000)
  for (const name of Object.keys(real)) systemClock[name] = clock[name].bind(clock)
  const server = createServer()
  const { log, lines } = recordedLog()
  const respcast = await attach(server, {
    channels: defineChannels({ 'room:{id}': { subscribe: () => true } }),
    directives: plan.lifetimeSeconds ? { 'jwt-max-lifetime': plan.lifetimeSeconds } : {},
    log,
  })
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `ws://127.0.0.1:${server.address().port}/respcast/ws`
    return await live(plan, { respcast, url, clock, lines, onSample })
  } finally {
    Object.assign(systemClock, real)
    await respcast.close()
    server.close()
  }
}

async function live(plan: Plan, { respcast, url, clock, lines, onSample }): Promise<Outcome> {
  const { seconds, perSecond, users, lifetimeSeconds = 3600 } = plan
  const dice = new Dice(plan.seed)
  const outcome: Outcome = { calls: 0, replays: 0, violations: [] }
  const due = new Map<number, Revoked[]>()
  let pages = 0

  const mint = async (user: string, channel: string): Promise<Revoked> => ({
    token: await respcast.token(user, { channels: [channel], lifetimeSeconds }),
    channel,
  })
  /** Each page has an address of its own, because repeated failures of one are delayed. */
  const open = async ({ token, channel }: Revoked) => {
    const localAddress = `127.1.${(++pages >> 7) % 256}.${1 + (pages % 128)}`
    const page = await connectWebSocket(url, { localAddress })
    page.command('AUTH', 'jwt', token)
    const isIn = (await page.takeLine()) === '+OK'
    if (isIn) page.command('SUBSCRIBE', channel)
    return { page, isIn }
  }
  const check = async ({ page, isIn }, isLive: boolean, problem: string): Promise<void> => {
    page.command('PING', 'end')
    const said = isIn ? await page.takeUntil('end\r\n').catch(() => '') : ''
    const isRight = isLive
      ? said.includes('\r\nsubscribe\r\n')
      : !said.includes('\r\nsubscribe\r\n')
    if (!isRight) outcome.violations.push(problem)
  }
  const tryToken = async (revoked: Revoked, works: boolean, problem: string): Promise<void> => {
    const opened = await open(revoked)
    await check(opened, works, problem)
    opened.page.destroy()
  }

  for (let second = 1; second <= seconds; second++) {
    const targets = Array.from({ length: perSecond }, () => {
      const user = dice.below(users)
      // Ten users share a room.
      return [`user-${user}`, `room:${Math.floor(user / 10)}`] as const
    })
    const [user, channel] = targets[0]!
    const revoked = await mint(user, channel)
    const opened = await open(revoked)
    await check(opened, true, `second ${second}: a token did not work before its revocation`)

    const calls = targets.map((target) => dice.pick(CHANGES)(respcast, ...target))
    for (const { reason } of await Promise.allSettled(calls))
      if (reason) outcome.violations.push(`second ${second}: ${reason}`)
    outcome.calls += calls.length
    await respcast.publish(channel, 'secret')
    opened.page.command('PING', 'end')
    if (
      (await opened.page.takeUntil('end\r\n').catch(() => opened.page.takeAll())).includes('secret')
    )
      outcome.violations.push(`second ${second}: a page kept its channel`)
    opened.page.destroy()

    for (const later of [0, dice.below(lifetimeSeconds), lifetimeSeconds + LEEWAY_SECONDS - 1])
      due.set(second + later, [...(due.get(second + later) ?? []), revoked])
    for (const each of due.get(second) ?? []) {
      await tryToken(each, false, `second ${second}: a revoked token worked`)
      outcome.replays++
    }
    due.delete(second)

    clock.advance(1000)
    await tryToken(await mint(user, channel), true, `second ${second}: a new token did not work`)
    for (const { level, msg } of lines.splice(0))
      if (level === 'error' || msg.includes('their quota')) outcome.violations.push(msg)
    if (second % lifetimeSeconds > 0) continue
    const records = (await respcast.revocations()).revocations.length
    const logBytes = statSync(join(process.cwd(), '.respcast/embedded/token.log')).size
    onSample({ seconds: second, records, logBytes })
  }
  return outcome
}
