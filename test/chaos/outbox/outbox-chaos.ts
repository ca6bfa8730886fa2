import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../../support/model/random.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { Application } from './application.ts'
import { check } from './checker.ts'
import { FAULTS, type Scene } from './faults.ts'
import { Stage, type TOPOLOGIES } from './stage.ts'

export interface OutboxChaosOptions {
  readonly topology: (typeof TOPOLOGIES)[number]
  /** Names in `FAULTS`. Each round injects them in this order. */
  readonly faults?: readonly string[]
  readonly rounds?: number
  readonly writers?: number
  readonly seed?: number
  /** Another build of the server. */
  readonly dist?: string
  readonly tell?: (text: string) => void
}

/** Runs an application with an outbox under faults, and checks what was published. */
export async function outboxChaos(options: OutboxChaosOptions) {
  const { topology, faults = Object.keys(FAULTS), rounds = 1, writers = 8, seed = 1 } = options
  const stage = new Stage()
  const application = new Application(stage, seededRandom(seed))
  const scene: Scene = {
    stage,
    application,
    forgotMs: [],
    crashedMs: [],
    violations: [],
    interrupted: 0,
  }
  try {
    await stage.start(topology, options.dist)
    await application.start(writers)
    await sleep(1_500)
    for (let round = 0; round < rounds; round++) {
      for (const name of faults) {
        options.tell?.(name)
        await FAULTS[name](scene)
        await settle(scene)
        await application.retryRemoved()
        await sleep(500)
      }
    }
    await application.stop()
    await application.touchItems()
    await settle(scene)
    return await reportOf(scene)
  } finally {
    await stage.stop()
    await application.stop()
    application.closePages()
  }
}

/** Waits until a new message is published, and every relay serves. */
async function settle({ stage, application, violations }: Scene): Promise<void> {
  const { serial } = await application.transact(({ publish }) => publish())
  const isSettled = async (): Promise<boolean> =>
    [...stage.observed, ...stage.intruded].some((each) => each.serial === serial) &&
    (await Promise.all(stage.relays.map((relay) => relay.readiness()))).every((one) => one.isReady)
  await waitUntil('', isSettled, 60_000).catch(() =>
    violations.push({ promise: 1, text: `the relays did not recover:\n${stage.relays[0].log}` }),
  )
}

async function reportOf(scene: Scene) {
  const { stage, application, interrupted } = scene
  const { transactions, pages, removals } = application
  const isEmpty = async () => (await stage.query('select from respcast.outbox')).length === 0
  await waitUntil('the outbox is empty', isEmpty)
  const commits = await stage.query('select * from commits')
  for (const { serial } of commits) transactions[serial].isCommitted = true
  const items = await stage.query('select * from items')
  const deadLetters = (await stage.query('select id from respcast.dead_letters')).map(
    ({ id }) => id,
  )
  const { observed, intruded } = stage
  const found = check({
    ...scene,
    transactions,
    observed,
    pages,
    intruded,
    versions: new Map(items.map(({ item, version }) => [item, version])),
    invalid: commits.flatMap(({ invalid }) => invalid ?? []),
    deadLetters,
  })
  if (stage.relays.some(({ log }) => log.includes('another server takes calls')))
    found.push({ promise: 6, text: 'a relay took its own fleet for another' })
  const distinct = new Set(observed.map(({ serial, step }) => `${serial}.${step}`)).size
  return {
    violations: [...scene.violations, ...found],
    counts: {
      commits: commits.length,
      rollbacks: transactions.length - commits.length,
      messages: distinct,
      repeats: observed.length - distinct,
      removals,
      deadLetters: deadLetters.length,
      interrupted,
    },
  }
}
