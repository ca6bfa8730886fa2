import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import { Dice } from '../../support/model/dice.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import type { OnEnd } from '../publish/stage.ts'
import { startAnswer } from './answers.ts'
import { Page, startWorker } from './chat.ts'
import { checkAnswer, checkChat, epochOf, type Answer, type Violation } from './checker.ts'
import { PATIENCE_MS, prepareDeployment, type DeploymentOptions } from './deployment.ts'
import { FAULTS, isClean, type Fault } from './faults.ts'
import { LIBRARIES } from './libraries.ts'
import { Secrets } from './secrets.ts'

/** The size and the faults of a run. */
export interface DeployOptions extends DeploymentOptions {
  readonly seed: number
  /** One for each restart. */
  readonly faults: readonly Fault[]
  readonly pages: number
  /** Chat messages per second, of all pages together. */
  readonly rate: number
  /** History that makes saving and loading take time. */
  readonly ballastMb?: number
  /** Time between the exit and the next start. */
  readonly downMs?: number
  readonly onRestart?: (restart: Restart) => void
}

/** The outcome of one fault. Times count from its first signal. */
export interface Restart {
  readonly fault: Fault
  readonly isHit: boolean
  readonly isNewEpoch: boolean
  readonly stoppedMs: number
  readonly listeningMs: number
  /** Until the last page had caught up, by library. */
  readonly liveMs: Readonly<Record<string, number>>
}

/** Restarts one server under a chat, a worker and streamed answers, and checks what they saw. Needs a build. */
export async function deployChaos(options: DeployOptions) {
  const stops: (() => unknown)[] = []
  try {
    return await run(options, (stop) => stops.unshift(stop))
  } finally {
    for (const stop of stops) await stop()
  }
}

async function run(options: DeployOptions, onEnd: OnEnd) {
  // The chat has its own dice, so that its timing does not change the faults.
  const [dice, chatDice] = [new Dice(options.seed), new Dice(options.seed + 1)]
  const deployment = await prepareDeployment(options, onEnd)
  const firstMs = performance.now()
  await deployment.start()
  const scene = { deployment, dice, backups: [], startMs: performance.now() - firstMs }

  const ioredis = new Redis(deployment.port, '127.0.0.1').on('error', () => {})
  onEnd(() => ioredis.disconnect())
  const producers = [ioredis, await connectRedis(deployment.port, onEnd)]
  const head = async () => String(await ioredis.call('XPOSITION'))
  const from = await head()
  const worker = startWorker(await connectRedis(deployment.port, onEnd), from)
  const all = Array.from(
    { length: options.pages + LIBRARIES.length },
    (_, number) => new Page(deployment, LIBRARIES[number % LIBRARIES.length], number, from),
  )
  onEnd(() => all.forEach(({ client }) => client.close()))
  const [pages, sleepers] = [all.slice(0, options.pages), all.slice(options.pages)]
  await untilLive(all, 0)
  const chatting = setInterval(
    () => void chatDice.pick(pages).publish(chatDice.oneIn(10) ? 'spam' : 'hello'),
    1000 / options.rate,
  )
  onEnd(() => clearInterval(chatting))

  const secrets = new Secrets(ioredis)
  const restarts: Restart[] = []
  const answers: Answer[] = []
  const violations: Violation[] = []
  let lastExitMs = 0

  async function restart(fault: Fault): Promise<Restart> {
    const epoch = epochOf(await head())
    await sleep(100 + dice.below(400))
    const signalMs = performance.now()
    const isHit = (await FAULTS[fault](scene)) !== false
    lastExitMs = performance.now()
    const stoppedMs = lastExitMs - signalMs
    await sleep(options.downMs ?? 0)
    await deployment.start()
    const listeningMs = performance.now() - signalMs
    await untilLive(pages, lastExitMs)
    const liveMs: Record<string, number> = {}
    for (const page of pages)
      liveMs[page.library.name] = Math.max(liveMs[page.library.name] ?? 0, page.liveMs - signalMs)
    return {
      fault,
      isHit,
      isNewEpoch: epochOf(await head()) !== epoch,
      stoppedMs,
      listeningMs,
      liveMs,
    }
  }

  for (const [round, fault] of options.faults.entries()) {
    for (const { client } of sleepers) {
      if (dice.oneIn(4)) client.retry()
      else client.disconnect()
    }
    await fillBallast(ioredis, options.ballastMb ?? 0)
    await secrets.rotate()
    const endings = await Promise.all(
      producers.map((target, at) =>
        startAnswer(target, `answer:${round}:${at}`, pages.slice(0, LIBRARIES.length), onEnd),
      ),
    )
    const result = await restart(fault)
    restarts.push(result)
    options.onRestart?.(result)

    const detail = `restart ${round + 1} (${fault})`
    if (isClean(fault) && result.isNewEpoch)
      violations.push({ guarantee: 'a clean restart keeps the epoch', detail })
    if (fault !== 'old-dir' && (await secrets.returned()).length > 0)
      violations.push({ guarantee: 'erased messages never return', detail })
    for (const answer of (await Promise.all(endings.map((end) => end()))).flat()) {
      answers.push(answer)
      violations.push(...checkAnswer(answer, !isClean(fault) && result.isNewEpoch))
    }
  }

  clearInterval(chatting)
  for (const { client } of sleepers) client.retry()
  await untilLive(all, lastExitMs)
  await waitUntil(
    'all publishes have settled',
    () => pages.every((page) => page.published.every(({ outcome }) => outcome)),
    PATIENCE_MS,
  )
  await pages[0].publish('goodbye')
  const readers = [...all, worker]
  await waitUntil(
    'all readers have the last message',
    () => readers.every(({ seen }) => seen.at(-1)?.payload?.endsWith('goodbye')),
    PATIENCE_MS,
  ).catch((error: Error) =>
    violations.push({ guarantee: 'readers catch up', detail: error.message }),
  )

  const published = pages.flatMap((page) => page.published)
  const mayLose = !options.faults.every(isClean)
  return {
    restarts,
    published,
    readers,
    answers,
    violations: [...violations, ...checkChat(published, readers, mayLose)],
  }
}

function connectRedis(port: number, onEnd: OnEnd) {
  const redis = createClient({ url: `redis://127.0.0.1:${port}` }).on('error', () => {})
  onEnd(() => redis.isOpen && redis.destroy())
  return redis.connect()
}

function untilLive(pages: readonly Page[], sinceMs: number): Promise<void> {
  const isLive = ({ client, liveMs }: Page) => client.state.status === 'online' && liveMs > sinceMs
  return waitUntil('all pages are live', () => pages.every(isLive), PATIENCE_MS)
}

/** Keeps one channel of 1 MB for each megabyte. */
async function fillBallast(redis: Redis, megabytes: number): Promise<void> {
  const payload = 'x'.repeat(2048)
  for (let at = 0; at < megabytes; at++) {
    const channel = `ballast:${at}`
    if ((await redis.xrange(channel, '-', '+', 'COUNT', 1)).length > 0) continue
    await redis.pipeline(Array.from({ length: 512 }, () => ['publish', channel, payload])).exec()
  }
}
