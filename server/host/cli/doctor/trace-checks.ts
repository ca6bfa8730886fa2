// The checks of `--trace`, which follow a message of the application through its Redis to an open page.

import { BackendError } from '../../../../shared/operations/error.ts'
import { call } from '../../../../shared/operations/operation.ts'
import { EVENT_PREFIX } from '../../../../shared/protocol/event-channels.ts'
import { listOf, textOf } from '../../../../shared/protocol/resp/shape.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { RESERVED_PREFIX } from '../../../fleet/upstream/names.ts'
import { nodeText } from '../../../fleet/upstream/node.ts'
import { invoke, type Api } from '../remote/api.ts'
import { Connection } from '../remote/connection.ts'
import { observe } from '../remote/observe.ts'
import type { Target } from '../remote/target.ts'
import { applicationRedis } from './application-redis.ts'
import { caught, errorText, failed, ok, SEE_LOG, skipped } from './finding.ts'
import type { Check, Finding } from './finding.ts'
import { inSession, probeChannel, receives, type Page } from './page-checks.ts'

/** What `--trace` follows. */
export interface Trace {
  /** The user of the open page. */
  readonly user: string
  readonly waitSeconds: number
  readonly report: (note: string) => void
}

/** The finding of a server that has no upstream. */
const NO_REDIS = {
  detail: 'the server has no upstream, so messages published to Redis do not arrive',
  remedy:
    "If your application publishes to Redis, set the server's REDIS_URL (with --platform) or upstream. It does not read REDIS_HOST.",
}

/** Respcast, Redis and Celery publish to these by themselves. */
const OWN_PREFIXES = [RESERVED_PREFIX, EVENT_PREFIX, 'bench:', '__key', '__sentinel__', 'celery-']
const CELERY_EVENTS = /^\/\d+\.celery/

/** On a busy Redis, further channels count only if the page is known to have them. */
const MAX_EXPLAINED = 100
const LISTED = 5

const SET_REDIS_URL = 'Set REDIS_URL to the Redis that your application publishes to.'

const NOT_PUBLISHED =
  'Check that the application uses this Redis, and that its queue worker runs. Rails needs adapter: redis in config/cable.yml, not async or solid_cable. Laravel needs BROADCAST_CONNECTION=redis, not log.'

/** @param hasUpstream Undefined if the server does not report it. */
export async function* traceChecks(
  page: Page & { readonly api: Api },
  trace: Trace,
  hasUpstream: boolean | undefined,
): AsyncGenerator<Check> {
  const target = applicationRedis()
  const redis =
    hasUpstream === false
      ? failed(NO_REDIS.detail, NO_REDIS.remedy)
      : await checkRedis(page, target)
  yield ['redis', redis]
  const session = await explain(page.api, trace.user, probeChannel()).catch(caught)
  if (session instanceof BackendError) return yield ['page', failed(errorText(session), SEE_LOG)]
  yield ['page', checkPage(session, trace)]
  if (redis.status === 'failed' || target instanceof BackendError)
    return yield ['broadcast', skipped('needs the Redis')]
  if (!session.isConnected) return yield ['broadcast', skipped('needs an open page')]
  yield ['broadcast', await checkBroadcast(page.api, target, trace, session.channels)]
}

async function checkRedis(page: Page, target: Target | BackendError): Promise<Finding> {
  if (target instanceof BackendError) return failed(target.message, SET_REDIS_URL)
  const address = nodeText(target.node)
  return inSession(page, probeChannel(), async ({ connection }, channel) => {
    await observe(connection, channel)
    const redis = connectTo(target)
    const reply = await call(redis, 'PUBLISH', channel, channel).catch(caught)
    redis.close()
    if (reply instanceof BackendError) return redisFailure(reply, target, redis)
    if (await receives(connection, channel)) return ok(`a message to ${address} reached a page`)
    return failed(
      `a message to ${address} did not reach a page`,
      'Give the server and your application the same Redis in REDIS_URL.',
    )
  })
}

function checkPage({ isConnected, channels }: Explained, { user }: Trace): Finding {
  if (channels.length > 0) return ok(`user ${user} subscribes to ${quoted(channels)}`)
  return isConnected
    ? failed(
        `user ${user} is connected, but subscribes to no channel`,
        "The token route grants none, or RESPCAST_CHANNELS lacks them: the browser's console says which. Compare the prefixes in the page, the route and that variable. Laravel's broadcaster log grants nothing.",
      )
    : failed(
        `user ${user} has no open page`,
        "Open one, and pass the token's sub. If it does not become live, the browser's console names the cause.",
      )
}

/** Listens to all channels of the Redis, because the server does not get those with a wrong prefix. */
async function checkBroadcast(
  api: Api,
  target: Target,
  { user, waitSeconds, report }: Trace,
  wanted: readonly string[],
): Promise<Finding> {
  const redis = connectTo(target)
  const seen = new Map<string, Explained>()
  const timer = systemClock.after(waitSeconds * 1000, () => redis.close())
  try {
    await call(redis, 'PSUBSCRIBE', '*')
    report(`change something that the page of user ${user} shows, within ${waitSeconds} s`)
    for (let push = await redis.receive(); push; push = await redis.receive()) {
      const channel = textOf(listOf(push)[2])
      const isFull = seen.size >= MAX_EXPLAINED && !wanted.includes(channel)
      if (isFull || seen.has(channel) || isInternal(channel)) continue
      const explained = await explain(api, user, channel).catch(caught)
      // A name that the API rejects cannot be a page's either.
      if (explained instanceof BackendError && explained.code === 'BADREQUEST') continue
      if (explained instanceof BackendError) return failed(errorText(explained), SEE_LOG)
      if (explained.isSubscribed)
        return ok(`the application published to ${quoted([channel])}, which the page receives`)
      seen.set(channel, explained)
    }
  } catch (error) {
    return redisFailure(caught(error), target, redis)
  } finally {
    timer.cancel()
    redis.close()
  }
  if (seen.size > 0) return mismatch(seen, wanted)
  return failed(
    `nothing was published to ${nodeText(target.node)} in ${waitSeconds} s`,
    NOT_PUBLISHED,
  )
}

function mismatch(seen: ReadonlyMap<string, Explained>, wanted: readonly string[]): Finding {
  const published = `messages were published to ${quoted([...seen.keys()])}`
  const otherwise = `If another application published them, yours has sent nothing. ${NOT_PUBLISHED}`
  if (wanted.length > 0)
    return failed(
      `${published}, but the page subscribes to ${quoted(wanted)}`,
      `The names must be equal. Compare data-prefix with the application's prefix: channel_prefix in Rails, REDIS_PREFIX in Laravel. Turbo must broadcast to the plain name, not to a record. ${otherwise}`,
    )
  return [...seen.values()].every(({ isOutsideCeiling }) => isOutsideCeiling)
    ? failed(
        `${published}, outside the channels that tokens may grant`,
        `Add a pattern with that prefix to RESPCAST_CHANNELS, or to the jwt-ceiling user. ${otherwise}`,
      )
    : failed(
        `${published}, but the page has no token for that`,
        'The page must ask for that name, with its prefix, and the token route must grant it.',
      )
}

type Explained = Awaited<ReturnType<typeof explain>>

async function explain(api: Api, user: string, channel: string) {
  const { verdicts } = await invoke(api, 'explain', { user, channel })
  const names = verdicts.flatMap(({ subscriptions: own }) =>
    own ? [...own.channels, ...own.followed, ...own.patterns] : [],
  )
  return {
    isConnected: verdicts.length > 0,
    isSubscribed: verdicts.some(({ subscribed }) => subscribed),
    isOutsideCeiling: verdicts.some(({ allowed, ceiling }) => !allowed && ceiling !== null),
    channels: [...new Set(names)],
  }
}

function connectTo(target: Target): Connection {
  return new Connection(() => target, { isRepeatable: true })
}

function redisFailure(error: BackendError, { node }: Target, { socketError }: Connection): Finding {
  return failed(
    `${nodeText(node)}: ${socketError ?? errorText(error)}`,
    `${SET_REDIS_URL} Its user needs PUBLISH, and PSUBSCRIBE for all channels.`,
  )
}

function isInternal(channel: string): boolean {
  return CELERY_EVENTS.test(channel) || OWN_PREFIXES.some((prefix) => channel.startsWith(prefix))
}

function quoted(names: readonly string[]): string {
  const more = names.length > LISTED ? ` and ${names.length - LISTED} more` : ''
  return (
    names
      .slice(0, LISTED)
      .map((name) => JSON.stringify(name))
      .join(', ') + more
  )
}
