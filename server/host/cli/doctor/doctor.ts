import { badArgument } from '../../../../shared/operations/error.ts'
import {
  ANY_ORIGIN,
  originRules,
  readOrigins,
  SAME_ORIGIN,
} from '../../../foundation/config/origins.ts'
import type { Invocation } from '../remote/arguments.ts'
import { loginOf } from '../remote/credentials.ts'
import { validInput } from '../remote/perform.ts'
import { variable } from '../remote/target.ts'
import { remoteOf } from '../remote/url.ts'
import { jsonText, linesText } from '../terminal.ts'
import { checksOf } from './checks.ts'
import type { Finding } from './finding.ts'
import { DOCTOR, TRACE_SECONDS } from './options.ts'
import { secretChecks } from './secret-checks.ts'

/**
 * `respcast doctor [channel] [flags]`
 *
 * @returns The exit code: 1 if a check failed.
 * @throws {BackendError | RespcastError} An argument or variable is invalid.
 */
export async function doctor(
  invocation: Invocation,
  isJson: boolean,
  report: (note: string) => void,
): Promise<number> {
  const {
    channel,
    origin,
    trace: user,
    wait = TRACE_SECONDS,
  } = await validInput(DOCTOR.input, invocation)
  const remote = remoteOf(invocation)
  const trace = user === undefined ? undefined : { user, waitSeconds: wait, report }
  const login = loginOf(remote, invocation)
  const plan = { remote, login, origins: originsOf(origin), channel, trace }
  const checks: (Finding & { url: string; name: string })[] = []
  for (const url of remote.urls) {
    report(`checking ${url}`)
    for (const group of [secretChecks(plan.login), checksOf(url, plan)]) {
      for await (const [name, finding] of group) {
        checks.push({ url, name, ...finding })
        if (!isJson) process.stdout.write(findingText(name, finding))
      }
    }
  }
  const count = (wanted: Finding['status']): number =>
    checks.filter(({ status }) => status === wanted).length
  const ok = count('failed') === 0
  const warned = count('warning') > 0 ? `, ${count('warning')} with a warning` : ''
  const summary = `\n${count('ok')} passed, ${count('failed')} failed, ${count('skipped')} skipped${warned}.\n`
  process.stdout.write(isJson ? jsonText({ ok, checks }) : summary)
  return ok ? 0 : 1
}

/** As browsers send them, with an example for each wildcard. */
function originsOf(flag: string | undefined): string[] {
  const entries = readOrigins(flag ?? variable('RESPCAST_ORIGINS') ?? '')
  if (typeof entries === 'string')
    throw badArgument(flag ? '--origin' : 'RESPCAST_ORIGINS', entries)
  return originRules(entries)
    .filter(({ origin }) => origin !== SAME_ORIGIN)
    .map(({ origin }) =>
      origin === ANY_ORIGIN ? 'https://doctor.example' : origin.replace('*', 'doctor'),
    )
}

function findingText(name: string, { status, detail, remedy }: Finding): string {
  const label = (status === 'failed' ? 'FAILED' : status).padEnd(9) + name.padEnd(12)
  return linesText([label + detail, ...(remedy ? [' '.repeat(label.length) + remedy] : [])])
}
