import { setTimeout as sleep } from 'node:timers/promises'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import type { Application } from './application.ts'
import type { Transaction, Violation } from './checker.ts'
import type { Stage } from './stage.ts'

/** Enough for several batches. */
const BURST = 4_000

/** What a fault acts on, and what it records. */
export interface Scene {
  readonly stage: Stage
  readonly application: Application
  readonly forgotMs: number[]
  readonly crashedMs: number[]
  readonly violations: Violation[]
  /** Faults that found a relay within a batch. */
  interrupted: number
}

/** Reports a violation unless the last message of a transaction is published. */
async function expectArrival(scene: Scene, { serial, count }: Transaction, violation: Violation) {
  const hasArrived = (): boolean =>
    scene.stage.observed.some((each) => each.serial === serial && each.step === count - 1)
  await waitUntil('', hasArrived, 30_000).catch(() => scene.violations.push(violation))
}

/** Suspends all relays when a burst begins to arrive. @returns The one within a batch, which stays suspended, and the burst. */
async function interrupt(scene: Scene): Promise<[GatewayProcess, Transaction]> {
  const { stage, application } = scene
  for (let tries = 1; ; tries++) {
    const paused = Promise.withResolvers<void>()
    const pause = (): void => {
      stage.onArrival = () => {}
      for (const relay of stage.relays) relay.pause()
      paused.resolve()
    }
    const timer = setTimeout(pause, 30_000)
    const burst = await application.transact(({ record, burst: write }) => {
      stage.onArrival = ({ serial }) => serial === record.serial && pause()
      return write(BURST)
    })
    await paused.promise
    clearTimeout(timer)
    const holder = await stage.holder()
    const chosen = holder ?? (tries === 5 ? stage.relays[0] : undefined)
    for (const relay of stage.relays) if (relay !== chosen) relay.resume()
    if (holder) scene.interrupted++
    if (chosen) return [chosen, burst]
  }
}

export const FAULTS = {
  async kill(scene) {
    const { stage } = scene
    const [relay] = await interrupt(scene)
    await relay.kill()
    if (stage.upstream) return relay.start()
    await stage.gate.stop()
    await relay.start()
    scene.crashedMs.push(performance.now())
    scene.forgotMs.push(performance.now())
    await stage.observe()
    await stage.gate.accept()
  },

  async stop(scene) {
    const { stage, application } = scene
    const [relay] = await interrupt(scene)
    // It commits although the relay has the lock.
    const later = await application.transact(({ publish }) => publish())
    const text = 'a suspended relay kept the lock'
    if (stage.upstream) await expectArrival(scene, later, { promise: 1, text })
    else {
      await waitUntil(text, async () => !(await stage.holder()), 30_000).catch(() =>
        scene.violations.push({ promise: 1, text }),
      )
    }
    relay.resume()
  },

  async 'restart-postgres'(scene) {
    const [relay] = await interrupt(scene)
    await scene.stage.postgres.kill()
    relay.resume()
    await scene.stage.postgres.start()
    await waitUntil('a commit', async () => !!(await scene.application.transact(async () => {})))
  },

  async 'restart-upstream'(scene) {
    const { stage } = scene
    if (!stage.upstream) return
    const [relay] = await interrupt(scene)
    // Unlike a kill, this cannot come between the writes to the relay and to the observer.
    await stage.upstream.ask('SHUTDOWN', 'NOSAVE').catch(() => {})
    await stage.upstream.kill()
    await stage.gate.stop()
    relay.resume()
    await stage.upstream.start()
    scene.forgotMs.push(performance.now())
    await stage.observe()
    await stage.gate.accept()
  },

  async 'unknown-operation'(scene) {
    const { stage, application } = scene
    const [{ id }] = await stage.query(`select respcast.send('{"operation":"rename"}') as id`)
    const later = await application.transact(({ publish }) => publish())
    const isHeld = (): boolean => stage.relays.some(({ log }) => log.includes(`call ${id} is not`))
    const hasPassed = (): boolean => stage.observed.some(({ serial }) => serial === later.serial)
    await waitUntil('the hold', () => isHeld() || hasPassed(), 60_000)
    await sleep(300)
    if (hasPassed()) scene.violations.push({ promise: 5, text: `call ${id} did not hold` })
    await stage.query('delete from respcast.outbox where id = $1', [id])
  },

  async 'open-transaction'(scene) {
    const { application } = scene
    await application.transact(async ({ publish }) => {
      await publish()
      const other = await application.transact((second) => second.publish())
      await expectArrival(scene, other, { promise: 7, text: 'an open transaction blocks others' })
    })
  },
} satisfies Record<string, (scene: Scene) => Promise<void>>
