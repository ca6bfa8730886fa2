// Compares declared channels with the configuration of a separate server, with operations that the user `backend` may run.

import { BackendError } from '../../../shared/operations/error.ts'
import type { OperationMethods } from '../../../shared/operations/methods.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import { isChannelDenied } from '../../../shared/protocol/texts.ts'
import type { TokenMethod } from '../token.ts'
import { sampleOf, type Template } from './template.ts'
import { historyRules, needsSender } from './rules.ts'

/** The subject of tokens that only ask the server a question. */
const PROBE_USER = 'respcast-setup-check'

/** The wait for another check, after a server did not answer. */
const RETRY_MS = 60_000

type Methods = Pick<OperationMethods, 'explain' | 'history' | 'members'> & { token: TokenMethod }

/** By declaration, because serverless code makes a backend for each request. */
const nextCheckMs = new WeakMap<readonly Template[], number>()

/** Starts the check in the background if it is due. Problems are reported once. */
export function checkSetupOnce(
  templates: readonly Template[],
  methods: Methods,
  report: (text: string) => void,
): void {
  if ((nextCheckMs.get(templates) ?? 0) > monotonicMs()) return
  nextCheckMs.set(templates, Infinity)
  findProblems(templates, methods).then(
    (problems) => {
      if (problems.length > 0)
        report(['the server does not fit the declared channels.', ...problems].join('\n'))
    },
    (error: unknown) => {
      if (error instanceof BackendError && error.retry)
        nextCheckMs.set(templates, monotonicMs() + RETRY_MS)
      else report(`cannot check the declared channels at the server: ${String(error)}`)
    },
  )
}

async function findProblems(templates: readonly Template[], methods: Methods): Promise<string[]> {
  const denied: string[] = []
  const anonymous: string[] = []
  const lines: string[] = []
  const rejections = new Set<string>()
  const history = historyRules(templates)
  for (const template of new Set([...history.keys(), ...templates])) {
    const { glob } = template
    const channel = sampleOf(template)
    const reading = await outcomeOf(methods.history(channel, { count: 1 }))
    // Nothing reports a missing rule of a denied channel, and it would take a second deploy to find out.
    const isDenied = reading && isChannelDenied(`${reading.code} ${reading.message}`)
    const rule = history.get(template)
    if (rule && (isDenied || reading?.code === 'NOHISTORY')) lines.push(`history ${rule.join(' ')}`)
    if (template.presence) {
      if (isDenied || (await outcomeOf(methods.members(channel)))?.code === 'NOPRESENCE')
        lines.push(`presence ${glob}`)
    }
    const probe = await probeOf(channel, methods)
    const verdict = probe === undefined ? undefined : await verdictOf(template, probe, methods)
    if (isDenied || (verdict?.allowed === false && verdict.ceiling)) denied.push(glob)
    else if (verdict?.allowed === false && !verdict.revocation) rejections.add(verdict.rule ?? '')
    // A backend without a secret lets no page publish.
    if (probe === undefined) continue
    if (needsSender(template)) {
      const publishing = template.publish
        ? verdict
        : await verdictOf(template, probe, methods, true)
      // The field is absent if the publish is denied, or the channel has no history rule.
      if (publishing?.sender === false) anonymous.push(glob)
    }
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
    ...anonymous.map(
      (glob) =>
        `Set sender yes in its history rule for ${glob}. Until then, pages' messages there have no subject.`,
    ),
  ]
}

/** Undefined if this backend has no secret. */
function probeOf(channel: string, { token }: Methods): Promise<string | undefined> {
  return token(PROBE_USER, { channels: [channel], lifetimeSeconds: 60 }).catch(
    (error: unknown) => void expected(error),
  )
}

/** Undefined if this backend may not ask. */
async function verdictOf(
  template: Template,
  token: string,
  { explain }: Methods,
  publishes = Boolean(template.publish),
) {
  const action = publishes ? 'publish' : 'subscribe'
  try {
    return (await explain({ token, channel: sampleOf(template), action })).verdicts[0]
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
