// The checks that connect as a page does.

import { randomBytes } from 'node:crypto'
import { escapeGlob } from '../../../../shared/base/glob.ts'
import { BackendError } from '../../../../shared/operations/error.ts'
import { call } from '../../../../shared/operations/operation.ts'
import { textOf } from '../../../../shared/protocol/resp/shape.ts'
import { isPush } from '../../../../shared/protocol/resp/types.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { invoke, type Api } from '../remote/api.ts'
import { Connection, TIMEOUT_MS } from '../remote/connection.ts'
import { TOKEN_ADVICE, tokenSource } from '../remote/credentials.ts'
import { observe } from '../remote/observe.ts'
import {
  caught,
  errorText,
  failed,
  ok,
  SEE_LOG,
  skipped,
  type Check,
  type Finding,
} from './finding.ts'

/** The page to imitate. */
export interface Page {
  readonly url: string
  readonly origins: readonly string[]
  readonly channel: string | undefined
  /** Undefined unless the login worked. */
  readonly api: Api | undefined
}

interface Session extends Page {
  readonly connection: Connection
  readonly token: string
}

/** The remedies for a failed upgrade, by the text of ws. The first match applies. */
const UPGRADE_REMEDIES: readonly (readonly [cause: RegExp, remedy: string])[] = [
  [
    /response: 426/,
    'A proxy drops the Upgrade header. Have it forward Upgrade and Connection over HTTP/1.1: see docs/operate/proxies.md.',
  ],
  [/subprotocol/, 'Have the proxy forward Sec-WebSocket-Protocol in both directions.'],
  [
    /response: 429/,
    "This address has reached ws-max-connections-per-ip, http-connection-rate-per-ip or a proxy's limit.",
  ],
  [/response: 5/, 'The server is full, draining or down. Check maxclients and its log.'],
]

const CHECK_PROXY =
  'Check the URL, and that the proxy forwards WebSockets at ws-path: see docs/operate/proxies.md.'

/** @param obstacle Why no page can connect, if that is known. */
export async function* pageChecks(page: Page, obstacle?: Finding): AsyncGenerator<Check> {
  const upgrade = obstacle ?? (await checkUpgrade(page.url))
  yield ['websocket', upgrade]
  const blocked = upgrade.status === 'ok' ? undefined : skipped('needs the WebSocket')
  if (page.origins.length === 0)
    yield ['origin', skipped('no origin is given', 'Pass --origin, or set RESPCAST_ORIGINS.')]
  for (const origin of page.origins)
    yield ['origin', blocked ?? (await checkUpgrade(page.url, origin))]

  const { channel } = page
  const probe = probeChannel()
  const login = blocked ?? (await inSession(page, probe, () => ok('a page can log in')))
  yield ['token', login]
  const noToken = login.status === 'ok' ? undefined : skipped('needs a token login')
  yield ['round-trip', noToken ?? (await inSession(page, probe, checkRoundTrip))]
  if (channel !== undefined)
    yield ['channel', noToken ?? (await inSession(page, channel, checkChannel))]
}

/** A channel that no client has. */
export function probeChannel(): string {
  return `bench:doctor-${randomBytes(6).toString('hex')}`
}

async function checkUpgrade(url: string, origin?: string): Promise<Finding> {
  const connection = new Connection(() => ({ url, origin }), { isRepeatable: true })
  // NOAUTH also shows that frames pass in both directions.
  const reply = await connection.send(['PING']).catch(caught)
  connection.close()
  if (!(reply instanceof BackendError))
    return ok(origin ? `${origin} is allowed` : `${url} answers`)
  const { socketError = '' } = connection
  if (origin && socketError.includes('response: 403')) {
    const remedy = `Add ${origin} to the server's ws-allowed-origins (RESPCAST_ORIGINS with --platform).`
    return failed(`${origin} is not allowed`, remedy)
  }
  const [, remedy = CHECK_PROXY] = UPGRADE_REMEDIES.find(([cause]) => cause.test(socketError)) ?? []
  return failed(reply.message, remedy)
}

/** Logs in with a token for a channel, and runs a check. */
export async function inSession(
  page: Page,
  channel: string,
  check: (session: Session, channel: string) => Finding | Promise<Finding>,
): Promise<Finding> {
  const token = await tokenSource('doctor', [escapeGlob(channel)])?.().catch(caught)
  if (token === undefined) return skipped('no secret to mint a token', 'Set RESPCAST_JWT_SECRET.')
  if (token instanceof BackendError) return failed(token.message, TOKEN_ADVICE)
  const connection = new Connection(() => ({ url: page.url, token }), { isRepeatable: true })
  const session = { ...page, connection, token }
  try {
    // Unlike PING, it needs no permission.
    const reply = await call(connection, 'HELLO', '3').catch(caught)
    if (!(reply instanceof BackendError)) return await check(session, channel)
    const verdict = await denialOf(session, channel)
    const isRejected =
      verdict || reply.code === 'WRONGPASS' || connection.closeAction === 'new-token'
    return failed(
      `a page cannot log in: ${verdict?.rule ?? errorText(reply)}`,
      isRejected ? tokenRemedy(verdict) : SEE_LOG,
    )
  } catch (error) {
    return failed(errorText(caught(error)), SEE_LOG)
  } finally {
    connection.close()
  }
}

/** The fix of `explain` does not name this command's variables, which are the likely cause if the token was not verified. */
function tokenRemedy(verdict: Awaited<ReturnType<typeof denialOf>>): string {
  if (!verdict?.fix) return TOKEN_ADVICE
  return verdict.isVerified ? verdict.fix : `${TOKEN_ADVICE} If they do, ${verdict.fix}.`
}

async function checkRoundTrip({ api, connection }: Session, channel: string): Promise<Finding> {
  if (api === undefined) return skipped('needs the login')
  try {
    await observe(connection, channel)
    await invoke(api, 'publish', { channel, payload: channel })
  } catch (error) {
    if (caught(error).code !== 'NOPERM') throw error
    const remedy = `Allow &bench:* in the ceiling, and let ${api.username} publish there.`
    return skipped('the channels bench:* are not allowed', remedy)
  }
  if (await receives(connection, channel)) return ok('a message from the backend reached the page')
  return failed(
    'a message from the backend did not reach the page',
    'Give all instances behind this URL the same upstream, or run only one.',
  )
}

/** Reports whether the next message of a subscribed connection has this payload, and comes in time. */
export async function receives(connection: Connection, payload: string): Promise<boolean> {
  const timer = systemClock.after(TIMEOUT_MS, () => connection.close())
  const push = await connection.receive()
  timer.cancel()
  return push !== undefined && isPush(push) && textOf(push.items.at(-1)) === payload
}

async function checkChannel(session: Session, channel: string): Promise<Finding> {
  const error = await observe(session.connection, channel).catch(caught)
  if (!(error instanceof BackendError)) return ok(`a token can subscribe to ${channel}`)
  if (error.code !== 'NOPERM') throw error
  const verdict = await denialOf(session, channel)
  const denied = `a token that grants ${channel} cannot subscribe`
  if (verdict?.revocation)
    return failed(`${denied}: ${verdict.revocation}`, 'See respcast revocations and respcast undo.')
  const fix = verdict?.fix ? `as an admin, run ${verdict.fix}` : 'add it to the jwt-ceiling user'
  return failed(
    `${denied}: ${verdict?.ceiling ? `it is outside the ceiling ${verdict.ceiling}` : errorText(error)}`,
    `With --platform, add the channel to RESPCAST_CHANNELS. Otherwise, ${fix}`,
  )
}

/** Undefined if `explain` cannot run, or finds no reason. */
async function denialOf({ api, token }: Session, channel: string) {
  const result = api && (await invoke(api, 'explain', { token, channel }).catch(caught))
  if (result === undefined || result instanceof BackendError) return undefined
  const verdict = result.verdicts.find(({ allowed }) => !allowed)
  return verdict && { ...verdict, isVerified: result.user !== null }
}
