// Compares declared channels with the configuration of a separate server, with operations that the user `backend` may run.

import { utf8ByteString } from '../../../shared/base/bytes.ts'
import { hookMatcher } from '../../../shared/protocol/hook/pattern.ts'
import { BackendError } from '../../../shared/operations/error.ts'
import type { OperationMethods } from '../../../shared/operations/methods.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import { isChannelDenied } from '../../../shared/protocol/texts.ts'
import type { TokenMethod } from '../token.ts'
import { sampleOf, type Family } from './family.ts'
import { historyRules, needsSender } from './rules.ts'

/** The subject of tokens that only ask the server a question. */
const PROBE_USER = 'respcast-setup-check'

/** The wait for another check, after a server did not answer. */
const RETRY_MS = 60_000

/** The wait after a check that passed, if a schema depends on a hook: a deploy of the server can drop its line. */
const REPEAT_MS = 600_000

type Methods = Pick<OperationMethods, 'explain' | 'history' | 'members'> & { token: TokenMethod }

/** By declaration, because serverless code makes a backend for each request. */
const nextCheckMs = new WeakMap<readonly Family[], number>()

/** The declarations whose server has answered, or has been reported as unreachable. */
const contacted = new WeakSet<readonly Family[]>()

/** Starts the check in the background if it is due. Problems are reported once. */
export function checkSetupOnce(
  families: readonly Family[],
  methods: Methods,
  report: (text: string) => void,
): void {
  if ((nextCheckMs.get(families) ?? 0) > monotonicMs()) return
  const hooked = families.filter(needsHook)
  nextCheckMs.set(families, hooked.length > 0 ? monotonicMs() + REPEAT_MS : Infinity)
  const end = (lines: readonly string[]): void => {
    nextCheckMs.set(families, Infinity)
    report(lines.join('\n'))
  }
  findProblems(families, methods).then(
    ({ problems, unknown }) => {
      contacted.add(families)
      if (problems.length > 0)
        end([
          'the server does not fit the declared channels.',
          ...problems,
          ...hookReminder(unknown),
        ])
      else if (unknown.length > 0)
        end([
          "cannot check the server's publish hooks. That needs its URL, a password and the right to call explain().",
          ...hookReminder(unknown),
        ])
    },
    (error: unknown) => {
      const lines = [
        `cannot check the declared channels at the server: ${String(error)}`,
        ...hookReminder(hooked),
      ]
      if (!(error instanceof BackendError && error.retry)) return end(lines)
      nextCheckMs.set(families, monotonicMs() + RETRY_MS)
      // Pages may reach a server that this backend never does.
      if (hooked.length > 0 && !contacted.has(families)) report(lines.join('\n'))
      contacted.add(families)
    },
  )
}

/** A separate server has no schemas, so only `hook()` validates what pages publish. */
function needsHook({ publish, schema }: Family): boolean {
  return Boolean(publish && schema)
}

function hookLine({ glob }: Family): string {
  return `publish-hook ${glob} <the URL of respcast.hook()>`
}

function hookReminder(families: readonly Family[]): string[] {
  if (families.length === 0) return []
  return [
    "Pages' messages are not validated unless the server has these lines:",
    ...families.map((family) => `  ${hookLine(family)}`),
  ]
}

/** The hook of the sample may be narrower than the family, as `room:[a-z]*` is. A wide one takes `*` as a parameter too. */
function covers(hook: string, { glob, template }: Family): boolean {
  return hook === template || hookMatcher(utf8ByteString(hook))(utf8ByteString(glob))
}

/** @returns In `unknown`, the families that need a hook about which the server gave no answer. */
async function findProblems(
  families: readonly Family[],
  methods: Methods,
): Promise<{ problems: string[]; unknown: Family[] }> {
  const unknown: Family[] = []
  const unvalidated: string[] = []
  const denied: string[] = []
  const anonymous: string[] = []
  const lines: string[] = []
  const rejections = new Set<string>()
  const history = historyRules(families)
  for (const family of new Set([...history.keys(), ...families])) {
    const { glob } = family
    const channel = sampleOf(family)
    const reading = await outcomeOf(methods.history(channel, { count: 1 }))
    // Nothing reports a missing rule of a denied channel, and it would take a second deploy to find out.
    const isDenied = reading && isChannelDenied(`${reading.code} ${reading.message}`)
    const rule = history.get(family)
    if (rule && (isDenied || reading?.code === 'NOHISTORY')) lines.push(`history ${rule.join(' ')}`)
    if (family.presence) {
      if (isDenied || (await outcomeOf(methods.members(channel)))?.code === 'NOPRESENCE')
        lines.push(`presence ${glob}`)
    }
    const probe = await probeOf(channel, methods)
    const verdict = probe === undefined ? undefined : await verdictOf(family, probe, methods)
    if (isDenied || (verdict?.allowed === false && verdict.ceiling)) denied.push(glob)
    else if (verdict?.allowed === false && !verdict.revocation) rejections.add(verdict.rule ?? '')
    // A backend without a secret lets no page publish.
    if (probe === undefined) continue
    if (needsSender(family)) {
      const publishing = family.publish ? verdict : await verdictOf(family, probe, methods, true)
      // The field is absent if the publish is denied, or the channel has no history rule.
      if (publishing?.sender === false) anonymous.push(glob)
    }
    if (!needsHook(family)) continue
    if (verdict?.hook && covers(verdict.hook, family)) continue
    if (verdict?.allowed) {
      lines.push(hookLine(family))
      unvalidated.push(family.template)
    } else unknown.push(family)
  }
  const rules = denied.map((glob) => `&${glob}`).join(' ')
  const problems = [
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
    ...(unvalidated.length === 0
      ? []
      : [`Until then, pages' messages to ${unvalidated.join(', ')} are not validated.`]),
    ...anonymous.map(
      (glob) =>
        `Set sender yes in its history rule for ${glob}. Until then, pages' messages there have no subject.`,
    ),
  ]
  return { problems, unknown }
}

/** Undefined if this backend has no secret. */
function probeOf(channel: string, { token }: Methods): Promise<string | undefined> {
  return token(PROBE_USER, { channels: [channel], lifetimeSeconds: 60 }).catch(
    (error: unknown) => void expected(error),
  )
}

/** Undefined if this backend may not ask. */
async function verdictOf(
  family: Family,
  token: string,
  { explain }: Methods,
  publishes = Boolean(family.publish),
) {
  const action = publishes ? 'publish' : 'subscribe'
  try {
    return (await explain({ token, channel: sampleOf(family), action })).verdicts[0]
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
