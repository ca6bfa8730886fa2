// The checks of what the server reports about itself and its caller.

import { BackendError } from '../../../../shared/operations/error.ts'
import { counted } from '../../../../shared/operations/fields.ts'
import { isPrivate } from '../../../foundation/base/addresses.ts'
import type { Facts, OutboxFacts } from '../../../net/http/api/facts.ts'
import { remedyOf } from '../../../fleet/upstream/replies.ts'
import type { Api } from '../remote/api.ts'
import { isLocal } from '../remote/url.ts'
import { errorText, failed, ok, skipped, type Check, type Finding } from './finding.ts'
import { fetchFacts, type TimedFacts } from './requests.ts'

/** Reserved for documentation (RFC 5737), so no client has it. */
const FORGED_ADDRESS = '192.0.2.123'

/** A call of the outbox that is this old is late, as in the shipped alert. */
const LATE_SECONDS = 30

const NO_INFO = skipped('this user may not run INFO', 'Add +info to its ACL rules.')

/** @param status Of `/readyz`. */
export function checkReady(status: number, facts: Facts | undefined): Finding {
  const problems = facts?.health?.problems
  if (problems?.length)
    return failed(problems.join('; '), 'If this lasts, see docs/guides/troubleshooting.md.')
  const answer = `/readyz answered with HTTP status ${status}`
  if (status >= 500)
    return failed(answer, "See the server's log, and check the port that the proxy forwards to.")
  if (problems) return ok('the server is ready')
  return status === 200 ? ok(answer) : skipped(answer)
}

/** A gateway tests its upstream for the commands that its configuration needs. */
export function checkUpstream({ health }: Facts): Finding {
  if (health === null) return NO_INFO
  if (!health.hasUpstream) return ok('none: the server is standalone')
  const errors = health.hazards.filter(({ level }) => level === 'error')
  if (errors.length > 0) {
    const remedies = new Set(errors.map(({ remedy }) => remedy))
    return failed(errors.map(({ cause }) => cause).join('; '), [...remedies].join(' '))
  }
  const problems = health.upstreamProblems
  for (const problem of problems) {
    const remedy = remedyForQuotedError(problem)
    if (remedy !== undefined)
      return failed(
        problem.replace(`; ${remedy}`, ''),
        `${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}.`,
      )
  }
  const problem = problems.at(-1)
  if (problem !== undefined) {
    return failed(
      problem,
      'Correct the cause named here. If the upstream lacks a command, remove the history or presence rules, or see "Redis services" in docs/operate/scaling.md.',
    )
  }
  const history = health.hasHistory ? 'including history' : 'which has no history rule'
  return ok(`it supports this configuration, ${history}`)
}

/** A problem may quote Redis' own error, which begins with a code in capitals. */
function remedyForQuotedError(problem: string): string | undefined {
  return [...problem.matchAll(/\b[A-Z]{3,} /g)]
    .map(({ index }) => remedyOf(problem.slice(index)))
    .find((remedy) => remedy !== undefined)
}

/** The hazards that a working deployment can have. */
export function upstreamWarnings({ health }: Facts): Check[] {
  return (health?.hazards ?? [])
    .filter(({ level }) => level !== 'error')
    .map(({ code, cause, remedy }) => [code, { status: 'warning', detail: cause, remedy }])
}

/** The relay of the server that answered. */
export function checkOutbox({ problem, oldestSeconds, setAside, splits }: OutboxFacts): Finding {
  if (problem) return failed(problem.message, problem.remedy)
  if (oldestSeconds === null) return skipped('the server has not reached the database yet')
  const age = `the oldest call is ${oldestSeconds.toFixed(1)} s old`
  if (oldestSeconds >= LATE_SECONDS)
    return failed(age, 'See "Monitor it" in docs/guides/outbox.md, and any failure above.')
  if (splits > 0) {
    const detail = "another server has taken calls that this server's pages did not get"
    return { status: 'warning', detail, remedy: 'Give all servers the same upstream.' }
  }
  if (setAside > 0) {
    const detail = `this server has set aside ${counted(setAside, 'invalid call')} since its start`
    return { status: 'warning', detail, remedy: 'See the table respcast.dead_letters.' }
  }
  return ok(oldestSeconds === 0 ? 'no call is waiting' : age)
}

/** Counts only the skew that the duration of the request cannot explain. */
export function checkClock({ nowMs, sentMs, receivedMs, leewaySeconds }: TimedFacts): Finding {
  const seconds = Math.round(Math.max(sentMs - nowMs, nowMs - receivedMs, 0) / 100) / 10
  if (seconds === 0) return ok('no measurable skew')
  const detail = `this machine is ${seconds} s ${sentMs > nowMs ? 'ahead of' : 'behind'} the server, and jwt-leeway is ${leewaySeconds} s`
  if (seconds <= leewaySeconds) return ok(detail)
  return failed(
    detail,
    'Synchronize the clocks of the server, its upstream and the machines that mint tokens, as with NTP.',
  )
}

/** The request had no `X-Forwarded-For`, so the first address in it is this machine's. */
export function checkAddress({ address, isForwarded, forwardedFor }: Facts, api: Api): Finding {
  const [client] = forwardedFor
  const sees = `the server sees you as ${address}`
  const remedy = `Add ${address} or its network to trusted-proxies, or set trusted-proxy-hops ${forwardedFor.length || 1} or client-ip-header.`
  const isOfProxy = !isForwarded || forwardedFor.includes(address)
  if (client !== undefined && client !== address && isOfProxy)
    return failed(`${sees} instead of ${client}, so all users share the proxy's limits`, remedy)
  if (isForwarded) return ok(sees)
  const isElsewhere = !api.url.some((url) => isLocal(new URL(url)))
  return client !== undefined || (isElsewhere && isPrivate(address))
    ? skipped(
        `${sees}, which may be a proxy`,
        `If so, have it set X-Forwarded-For (nginx: proxy_set_header X-Forwarded-For $remote_addr;). ${remedy}`,
      )
    : ok(sees)
}

/** Asks again, under a false address. */
export async function checkSpoofing({ addressHeader }: Facts, api: Api): Promise<Finding> {
  const headers = ['X-Forwarded-For', addressHeader].filter(Boolean)
  for (const header of headers) {
    const facts = await fetchFacts(api, { [header]: FORGED_ADDRESS })
    if (facts instanceof BackendError) return skipped(errorText(facts))
    if (facts.address !== FORGED_ADDRESS) continue
    const change =
      header === addressHeader
        ? 'or change client-ip-header'
        : 'lower trusted-proxy-hops, or narrow trusted-proxies'
    return failed(
      `the server accepts a forged ${header} from here, which evades the per-address limits`,
      `Have the proxy overwrite that header (nginx: proxy_set_header ${header} $remote_addr;), ${change}. If this machine is a trusted proxy, check from another.`,
    )
  }
  return ok(`a forged ${headers.join(' or ')} is ignored`)
}
