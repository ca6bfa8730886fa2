// Compares declared channels with the configuration of a separate server, with operations that the user `backend` may run.

import { BackendError } from '../../operations/error.ts'
import type { OperationMethods } from '../../operations/methods.ts'
import { monotonicMs } from '../clock.ts'
import { PROBE_USER } from '../large-tokens.ts'
import type { TokenMethod } from '../token.ts'
import { sampleOf, type Family } from './family.ts'
import { historyRules } from './rules.ts'

/** The wait for another check, after a server did not answer. */
const RETRY_MS = 60_000

type Methods = Pick<OperationMethods, 'explain' | 'history' | 'members'> & { token: TokenMethod }

/** By declaration, because serverless code makes a backend for each request. */
const nextCheckMs = new WeakMap<readonly Family[], number>()

/** Starts the check in the background, unless it has run. */
export function checkSetupOnce(
  families: readonly Family[],
  methods: Methods,
  report: (text: string) => void,
): void {
  if ((nextCheckMs.get(families) ?? 0) > monotonicMs()) return
  nextCheckMs.set(families, Infinity)
  findProblems(families, methods).then(
    (problems) => {
      if (problems.length > 0)
        report(['the server does not fit the declared channels.', ...problems].join('\n'))
    },
    (error: unknown) => {
      if (error instanceof BackendError && error.retry)
        nextCheckMs.set(families, monotonicMs() + RETRY_MS)
      else report(`cannot check the declared channels at the server: ${String(error)}`)
    },
  )
}

async function findProblems(families: readonly Family[], methods: Methods): Promise<string[]> {
  const denied: string[] = []
  const lines: string[] = []
  const rejections = new Set<string>()
  const history = historyRules(families)
  for (const family of new Set([...history.keys(), ...families])) {
    const { glob } = family
    const channel = sampleOf(family)
    const reading = await outcomeOf(methods.history(channel, { count: 1 }))
    // Nothing reports a missing rule of a denied channel, and it would take a second deploy to find out.
    const isDenied = reading?.code === 'NOPERM' && reading.message.includes('access a channel')
    const rule = history.get(family)
    if (rule && (isDenied || reading?.code === 'NOHISTORY')) lines.push(`history ${rule.join(' ')}`)
    if (family.presence) {
      if (isDenied || (await outcomeOf(methods.members(channel)))?.code === 'NOPRESENCE')
        lines.push(`presence ${glob}`)
    }
    const verdict = await verdictOf(family, methods)
    if (isDenied || (verdict?.allowed === false && verdict.ceiling)) denied.push(glob)
    else if (verdict?.allowed === false && !verdict.revocation) rejections.add(verdict.rule ?? '')
    if (
      family.publish &&
      family.schema &&
      verdict &&
      !verdict.hook &&
      (verdict.allowed || isDenied)
    )
      lines.push(`publish-hook ${glob} <the URL of respcast.hook()>`)
  }
  const rules = denied.map((glob) => `&${glob}`).join(' ')
  return [
    ...[...rejections].map((reason) => `It rejects this backend's tokens: ${reason}`),
    ...(denied.length === 0
      ? []
      : [
          'Add these rules to the ACL users of your backend and of jwt-ceiling (backend and browsers in users.acl):',
          `  ${rules}`,
          `With --platform, add them to RESPCAST_CHANNELS instead: ${denied.join()}`,
        ]),
    ...(lines.length === 0
      ? []
      : [
          'Make sure that its configuration has these lines, in this order (with --platform, as RESPCAST_CONF_HISTORY, RESPCAST_CONF_HISTORY_2 and so on):',
          ...lines.map((line) => `  ${line}`),
        ]),
  ]
}

/** Undefined if this backend has no secret, or may not ask. */
async function verdictOf(family: Family, { token, explain }: Methods) {
  const channel = sampleOf(family)
  const action = family.publish ? 'publish' : 'subscribe'
  try {
    const probe = await token(PROBE_USER, { channels: [channel], lifetimeSeconds: 60 })
    return (await explain({ token: probe, channel, action })).verdicts[0]
  } catch (error) {
    return void expected(error)
  }
}

function outcomeOf(call: Promise<unknown>): Promise<BackendError | undefined> {
  return call.then(() => undefined, expected)
}

/** `CONFIG` is for a backend that only mints tokens, or only publishes. */
function expected(error: unknown): BackendError {
  if (error instanceof BackendError && /^(CONFIG|NOPERM|NOHISTORY|NOPRESENCE)$/.test(error.code))
    return error
  throw error
}
