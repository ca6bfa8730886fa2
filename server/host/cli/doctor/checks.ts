import { BackendError } from '../../../../shared/operations/error.ts'
import { isCutOff } from '../../../../shared/protocol/texts.ts'
import { invoke, type Api } from '../remote/api.ts'
import { noLogin, passwordAdvice, type Login } from '../remote/credentials.ts'
import { ADMIN_PATH, webSocketUrlOf, type Remote } from '../remote/url.ts'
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
import { pageChecks, type Page } from './page-checks.ts'
import { fetchFacts, fetchReadiness } from './requests.ts'
import {
  checkAddress,
  checkClock,
  checkOutbox,
  checkReady,
  checkSpoofing,
  checkUpstream,
  upstreamWarnings,
} from './server-checks.ts'
import { traceChecks, type Trace } from './trace-checks.ts'

/** What the command line asks to check. */
export interface Plan extends Pick<Page, 'origins' | 'channel'> {
  readonly remote: Remote
  readonly login: Login | undefined
  readonly trace: Trace | undefined
}

const NEEDS_LOGIN = skipped('needs the login')

const CUT_OFF = failed(
  'the gateway cannot use its upstream',
  "The server's log names the cause, and so does doctor at the admin URL (/admin with --platform). Check that the upstream runs and accepts writes, its maxclients, maxmemory-policy and certificate, and the address and password in upstream (REDIS_URL).",
)

/** Runs all checks of one URL, causes before their effects. */
export async function* checksOf(url: string, plan: Plan): AsyncGenerator<Check> {
  const { remote, login, origins, channel, trace } = plan
  const publicUrl = url.replace(ADMIN_PATH, '')
  const status = await fetchReadiness(publicUrl)
  if (status instanceof BackendError) {
    const remedy =
      'Check the scheme, host and port. For a private CA, set NODE_EXTRA_CA_CERTS. No other check can run.'
    return yield ['ready', failed(status.message, remedy)]
  }
  const given = login && { ...login, url: [url] }
  const answer = given && (await fetchFacts(given))
  const [facts, error] = answer instanceof BackendError ? [undefined, answer] : [answer, undefined]
  yield ['ready', checkReady(status, facts)]
  const access = given ? await checkLogin(remote, given, error) : skipped(noLogin(remote).message)
  yield ['login', access]
  for (const warning of facts?.secrets ?? [])
    yield ['secrets', failed(warning, 'Change it on the server, and wherever else it is used.')]

  const api = access.status === 'ok' ? given : undefined
  const unknown = api ? skipped('an embedded server does not report it') : NEEDS_LOGIN
  const isFenced = error && isCutOff(`${error.code} ${error.message}`)
  yield ['upstream', facts ? checkUpstream(facts) : isFenced ? CUT_OFF : unknown]
  if (facts) yield* upstreamWarnings(facts)
  if (facts?.quota) {
    const { cause, remedy } = facts.quota
    yield ['revocations', { status: 'warning', detail: cause, remedy: `${remedy}.` }]
  }
  if (facts?.outbox) yield ['outbox', checkOutbox(facts.outbox)]
  yield ['clock', facts ? checkClock(facts) : unknown]
  // A trace also runs beside the server, where no proxy is in between.
  if (!trace) {
    yield ['address', facts && api ? checkAddress(facts, api) : unknown]
    yield ['spoofing', facts && api ? await checkSpoofing(facts, api) : unknown]
  }
  const page = { url: webSocketUrlOf(publicUrl, facts?.webSocketPath), origins, channel, api }
  yield* pageChecks(
    page,
    facts?.listener === 'admin' && url === publicUrl
      ? skipped('this is the admin listener', 'Pass the URL that pages use.')
      : undefined,
  )
  if (trace && api) yield* traceChecks({ ...page, api }, trace, facts?.health?.hasUpstream)
  else if (trace) yield ['broadcast', failed('--trace needs the login', 'See the check login.')]
  if (channel === undefined) return
  for (const feature of ['history', 'presence'] as const)
    yield [feature, api ? await checkFeature(api, feature, channel) : NEEDS_LOGIN]
}

/** @param error Of the request for the facts. */
async function checkLogin(remote: Remote, api: Api, error?: BackendError): Promise<Finding> {
  // An embedded server has only the operations. Their own errors follow a successful login.
  const answer =
    error?.code === 'NOAPI' || error?.code === 'NOTFOUND'
      ? await invoke(api, 'position', { channel: 'bench:doctor' }).catch(caught)
      : error
  if (!(answer instanceof BackendError) || ['NOHISTORY', 'NOPERM'].includes(answer.code))
    return ok(`${api.username} can use the backend API`)
  if (answer.retry) return failed(errorText(answer), SEE_LOG)
  return failed(
    errorText(answer),
    answer.code === 'WRONGPASS'
      ? passwordAdvice(remote, api)
      : 'Check that the proxy forwards POST /api/* with its Authorization header.',
  )
}

async function checkFeature(
  api: Api,
  feature: 'history' | 'presence',
  channel: string,
): Promise<Finding> {
  const operation = feature === 'history' ? 'position' : 'members'
  const answer = await invoke(api, operation, { channel }).catch(caught)
  if (!(answer instanceof BackendError)) return ok(`${channel} has ${feature}`)
  const isOff = ['NOHISTORY', 'NOPRESENCE', 'NOPERM'].includes(answer.code)
  return isOff ? skipped(errorText(answer)) : failed(errorText(answer), SEE_LOG)
}
