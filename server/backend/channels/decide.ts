import { RIGHTS } from '../../../shared/token/status.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import {
  CALLBACK_MS,
  runIn,
  waitFor,
  type CallbackBudget,
  type Claimant,
  type Release,
} from './callback-budget.ts'
import { tenantOf, type Template, type Match } from './template.ts'

/** No callback starts later, so that the answer precedes the client's timeout of 30 s. */
const REQUEST_MS = 18_000

/** Reports a problem to the developer. @param detail An error, or text from a page. */
export type Warn = (text: string, detail?: unknown) => void

/** The request that callbacks decide for. */
export interface Question {
  /** Null for a guest. */
  readonly user: string | null
  readonly request: unknown
  readonly budget: CallbackBudget
  readonly claimant: Claimant
  readonly warn: Warn
}

/** The answers for some names. */
export interface Decision {
  /** The sum of {@link RIGHTS} for each name. It lacks those whose callbacks failed, or did not get to run. */
  readonly rights: Map<string, number>
  /** The budget had no room for some. */
  isShed: boolean
}

/** Runs the callbacks for declared names. Templates run side by side, so that a slow one starves no other. */
export async function decide(
  matches: Iterable<readonly [name: string, Match]>,
  question: Question,
): Promise<Decision> {
  const { user, budget, claimant, warn } = question
  const decision: Decision = { rights: new Map(), isShed: false }
  const byTemplate = new Map<Template, Map<string, Match>>()
  for (const [name, match] of matches) {
    const { template } = match
    if (user === null && !template.guests) decision.rights.set(name, 0)
    else
      byTemplate.set(
        template,
        (byTemplate.get(template) ?? new Map<string, Match>()).set(name, match),
      )
  }

  const running: Promise<unknown>[] = []
  async function start([{ text }, names]: [Template, Map<string, Match>]): Promise<void> {
    const failed = (error: unknown): void => {
      if (!claimant.signal.aborted)
        warn(`a callback of '${text}' failed, so the page will ask again`, error)
    }
    for (const [name, match] of names) {
      const isInTime = monotonicMs() - claimant.sinceMs < REQUEST_MS
      const release =
        isInTime &&
        (await budget.take(
          text,
          { tenant: tenantOf(name, match), name },
          claimant,
          () => running.length === 0,
        ))
      if (!release) return void (decision.isShed = true)
      running.push(
        check(match, question, release).then((rights) => decision.rights.set(name, rights), failed),
      )
    }
  }
  await Promise.all([...byTemplate].map(start))
  await Promise.all(running)
  return decision
}

/** Runs both callbacks of a name. One that times out keeps the slot. */
function check(
  { template, parameters }: Match,
  { user, request, claimant, warn }: Question,
  release: Release,
): Promise<number> {
  const unneeded = new AbortController()
  const { signal } = unneeded
  return new Promise((resolve, reject) => {
    const giveUp = (error: unknown): void => {
      reject(error)
      unneeded.abort(error)
    }
    async function allows(action: keyof typeof RIGHTS): Promise<number> {
      for (const each of [signal, claimant.signal]) each.throwIfAborted()
      let result = template[action]?.call(undefined, user, { ...parameters }, { request, signal })
      if (typeof result === 'object' && result !== null) {
        const done = new AbortController()
        void waitFor(done, claimant).then(() => {
          if (claimant.signal.aborted) giveUp(claimant.signal.reason)
          else if (!done.signal.aborted) giveUp(new Error(`no answer within ${CALLBACK_MS} ms`))
        })
        result = await Promise.resolve(result).finally(() => done.abort(null))
      }
      if (result && result !== true)
        warn(
          `${action} of '${template.text}' returned a value of type ${typeof result}. Only true grants a channel`,
        )
      return result === true ? RIGHTS[action] : 0
    }
    runIn(release, async () => (await allows('subscribe')) + (await allows('publish'))).then(
      resolve,
      reject,
    )
  })
}
