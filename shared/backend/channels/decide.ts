import { escapeGlob } from '../../glob.ts'
import { monotonicMs, sleep } from '../clock.ts'
import { matchChannel, type Check, type Family } from './family.ts'

/** For each request. */
const MAX_RUNNING_CALLBACKS = 16

/** A slow callback must not hold up the other channels of its page. */
const CALLBACK_MS = 5_000

/** No callback starts later, so that the answer precedes the client's timeout of 30 s. */
const REQUEST_MS = 20_000

/** Reports a problem to the developer. @param detail An error, or text from a page. */
export type Warn = (text: string, detail?: unknown) => void

/** The lists of a token for some names. */
export interface Decision {
  readonly channels: string[]
  readonly subscribe: string[]
  readonly publish: string[]
  readonly presence: string[]
  /** The names whose callbacks failed, or did not get to run. */
  readonly failed: string[]
  readonly undeclared: string[]
  /** The globs of the families without history that have a subscribable name. */
  readonly plain: Set<string>
}

/** Runs the callbacks for the names that a page wants. A grant is always the literal name. */
export async function decide(
  families: readonly Family[],
  user: string,
  names: readonly string[],
  warn: Warn,
): Promise<Decision> {
  const matches = names.map((name) => matchChannel(families, name))
  const outcomes: { subscribe: boolean; publish: boolean }[] = []
  const queue = matches.entries()
  const endMs = monotonicMs() + REQUEST_MS

  async function work(): Promise<void> {
    for (const [at, match] of queue) {
      if (!match) continue
      const { family, parameters } = match
      const allows = (action: 'subscribe' | 'publish'): Promise<boolean> =>
        run(family[action], user, parameters, (type) =>
          warn(`${action} of '${family.template}' returned ${type}. Only true grants a channel`),
        )
      try {
        outcomes[at] = { subscribe: await allows('subscribe'), publish: await allows('publish') }
      } catch (error) {
        warn(`a callback of '${family.template}' failed, so the page will ask again`, error)
        // It is still running, and keeps its slot.
        if (error instanceof CallbackTimeout) return
      }
      if (monotonicMs() > endMs) return
    }
  }
  await Promise.all(Array.from({ length: MAX_RUNNING_CALLBACKS }, work))

  const decision: Decision = {
    channels: [],
    subscribe: [],
    publish: [],
    presence: [],
    failed: [],
    undeclared: [],
    plain: new Set(),
  }
  for (const [at, name] of names.entries()) {
    const [match, outcome] = [matches[at], outcomes[at]]
    if (!match || !outcome) {
      decision[match ? 'failed' : 'undeclared'].push(name)
      continue
    }
    const { subscribe, publish } = outcome
    const grant = escapeGlob(name)
    if (subscribe) decision[publish ? 'channels' : 'subscribe'].push(grant)
    else if (publish) decision.publish.push(grant)
    if (subscribe && !match.family.history) decision.plain.add(match.family.glob)
    if (subscribe && match.family.presence) decision.presence.push(grant)
  }
  return decision
}

class CallbackTimeout extends Error {}

/** @param mistaken Gets the type of a result that was probably meant to grant. */
async function run(
  check: Check | undefined,
  user: string,
  parameters: Record<string, string>,
  mistaken: (type: string) => void,
): Promise<boolean> {
  let result = check?.(user, { ...parameters })
  if (typeof result === 'object' && result !== null) {
    const done = new AbortController()
    const timeout = sleep(CALLBACK_MS, done.signal).then(() => {
      if (!done.signal.aborted) throw new CallbackTimeout(`no answer within ${CALLBACK_MS} ms`)
    })
    result = await Promise.race([Promise.resolve(result), timeout]).finally(() => done.abort())
  }
  if (result && result !== true) mistaken(`a value of type ${typeof result}`)
  return result === true
}
