import { inspect } from 'node:util'
import type { Template } from '../backend/channels/template.ts'
import { SchemaTimeError } from '../backend/channels/schema-time.ts'
import { validating } from '../backend/channels/validating.ts'
import { HookHealth, UNPROCESSABLE, type HookCall } from '../../shared/protocol/hook/health.ts'
import { hookMatcher, type HookMatcher } from '../../shared/protocol/hook/pattern.ts'
import { fromByteString, toByteString } from '../foundation/base/byte-string.ts'
import type { Clock } from '../foundation/base/clock.ts'
import { shown, type PeerFields, type PeerLog } from '../foundation/base/log.ts'
import { kindOf } from './call-error.ts'
import { CheckedVerdicts } from './checked.ts'
import { CallQueue, type CallLimits, type Claim } from './calls.ts'
import { LateCalls } from './late-calls.ts'
import type { PublishHookMessage } from '../../shared/protocol/hook/publish-hook.ts'
import { failure, HOOK_OUTCOMES, verdictOf, type HookOutcome, type Verdict } from './verdict.ts'

/** The target of a hook that an application has added. */
export const IN_APPLICATION = 'onPublish'

/** Its result is validated, since applications may be plain JavaScript. */
export type HookHandler = (message: PublishHookMessage) => unknown

export interface HookParts {
  readonly clock: Clock
  peerLog: PeerLog
  /** The declared channels, whose schemas come before every hook. */
  readonly templates: readonly Template[] | undefined
  /** May change. */
  readonly limits: CallLimits & { readonly timeoutMs: number; readonly hidesUserData: boolean }
}

/** A message that needs a hook's consent. */
export interface HookRequest extends Pick<HookCall, 'user' | 'key'> {
  readonly isGuest?: boolean
  /** Is charged for the time of a schema: the user, or a guest's network. */
  readonly payer?: string
  /** A byte string, like `user`. */
  readonly id: string | undefined
  /** XCHECK: the verdict is kept for the XPUBLISH that follows. */
  readonly isCheck: boolean
  /** Called when the call begins. @returns Undefined if the publisher has gone meanwhile. */
  readonly message: () => Omit<PublishHookMessage, 'signal'> | undefined
  /** Called if a call that has timed out may have stored the message, and no retry has delivered it. */
  readonly onLate?: () => void
}

/** One publish hook: its pattern, its handler, its queue and its metrics. Each has its own queue, so that a slow one delays no other. */
export class Hook {
  /** A byte string. */
  readonly pattern: string
  readonly matches: HookMatcher
  /** The URL without its query, or {@link IN_APPLICATION}. */
  readonly target: string
  readonly calls: CallQueue
  readonly outcomes = new Map<HookOutcome, number>(HOOK_OUTCOMES.map((outcome) => [outcome, 0]))
  /** Calls that have ended, and their total duration. */
  readonly durations = { count: 0, seconds: 0 }
  readonly health = new HookHealth()
  readonly #checked = new CheckedVerdicts()
  readonly #late: LateCalls
  readonly #parts: HookParts
  readonly #handler: HookHandler
  readonly #aborts = new Set<AbortController>()

  constructor(parts: HookParts, pattern: string, target: string, handler: HookHandler) {
    this.#parts = parts
    this.#handler = handler
    this.#late = new LateCalls(parts.clock)
    this.pattern = pattern
    const texts = (parts.templates ?? []).map(({ text }) => toByteString(text))
    this.matches = hookMatcher(pattern, texts)
    this.target = target
    this.calls = new CallQueue(parts.limits)
  }

  /** Never rejects. */
  async check(request: HookRequest): Promise<Verdict> {
    const { clock } = this.#parts
    const key = (): string => messageKey(request)
    const verdict = this.#checked.take(key, clock.monotonicMs()) ?? (await this.#enqueue(request))
    if (request.isCheck && typeof verdict.answer !== 'string')
      this.#checked.add(key(), verdict, clock.monotonicMs())
    if (!request.isCheck && verdict.answer === undefined) this.#late.passed(key)
    return verdict
  }

  #enqueue(request: HookRequest): Promise<Verdict> {
    const { clock, limits } = this.#parts
    return new Promise((resolve) => {
      const end = (verdict: Verdict): void => {
        this.calls.delete(claim)
        resolve(verdict)
      }
      const start = (): void => {
        waiting.cancel()
        // Later, because the handler may publish, and must not run inside a command.
        queueMicrotask(() => void this.#call(request).then(end))
      }
      const reject = (): void => {
        waiting.cancel()
        resolve(this.fail('overloaded', 'the queue is full (publish-hook-max-waiting)'))
      }
      const claim: Claim = { user: request.user, isGuest: request.isGuest, start, evicted: reject }
      // The call gets its own time limit. With a shared one, every call of a long queue would start too late to finish.
      const waiting = clock.after(limits.timeoutMs, () =>
        end(this.fail('overloaded', 'no call was free in time (publish-hook-max-calls)')),
      )
      if (!this.calls.add(claim)) reject()
    })
  }

  /** Counts and logs a failure. @param isFinal The message is its cause. */
  fail(
    outcome: 'failed' | 'timeout' | 'overloaded',
    cause: string,
    more?: PeerFields,
    isFinal = false,
  ): Verdict {
    const { pattern, target } = this
    this.#parts.peerLog.write(isFinal ? 'hookGaveUp' : 'hookFailed', () => {
      return { hook: fromByteString(pattern), target, outcome, cause, ...more }
    })
    return this.#count(isFinal ? { outcome, answer: UNPROCESSABLE } : failure(outcome))
  }

  /** Aborts the calls in flight. */
  stop(): void {
    for (const abort of this.#aborts) abort.abort(new Error('the server is stopping'))
  }

  async #call(request: HookRequest): Promise<Verdict> {
    const { user, key, id, message, payer, onLate } = request
    const { clock, templates, limits } = this.#parts
    const { timeoutMs } = limits
    const abort = new AbortController()
    const startMs = clock.monotonicMs()
    const call = { user, key, hasId: id !== undefined, startMs }
    // A schema is the application's function too, even before an endpoint.
    let isFunction = true
    const ask: HookHandler = (sent) => {
      const handler: HookHandler = (valid) => {
        isFunction = this.target === IN_APPLICATION
        // An endpoint may run the schema itself, and must not transform its output again.
        return this.#handler(isFunction ? valid : sent)
      }
      return (templates ? validating(templates, handler, payer) : handler)(sent)
    }
    let hasAnswered = false
    let giveUp: (error: Error) => void
    let asked: Promise<unknown>
    let hasTimedOut = false
    const timer = clock.after(timeoutMs, () => {
      const error = new Error(`no answer within ${timeoutMs} ms (publish-hook-timeout)`)
      hasTimedOut = true
      giveUp(error)
      abort.abort(error)
      if (onLate) this.#late.add(id === undefined ? id : messageKey(request), asked, onLate)
    })
    this.#aborts.add(abort)
    try {
      const fields = message()
      if (fields === undefined) return failure('overloaded')
      const answer = await new Promise((resolve, reject) => {
        giveUp = reject
        asked = Promise.resolve(ask({ ...fields, signal: abort.signal }))
        asked.then(resolve, reject)
      }).finally(() => {
        this.durations.count++
        this.durations.seconds += (clock.monotonicMs() - startMs) / 1000
      })
      hasAnswered = true
      const verdict = verdictOf(answer)
      this.health.answered(call, verdict.answer === undefined, clock.monotonicMs())
      return this.#count(verdict)
    } catch (error) {
      const cause = describe(error)
      if (error instanceof SchemaTimeError)
        return this.fail('overloaded', cause, {
          user: shown(fromByteString(user), limits.hidesUserData),
        })
      const kind = kindOf(error, hasAnswered || (isFunction && !abort.signal.aborted))
      const isFinal = this.health.failed(call, kind, clock.monotonicMs())
      const who = isFinal ? { user: shown(fromByteString(user), limits.hidesUserData) } : {}
      if (hasTimedOut) return this.fail('timeout', cause, who, isFinal)
      if (!isFunction) return this.fail('failed', cause, who, isFinal)
      // An application's error may quote the payload.
      const more = { ...who, at: placeOf(error) }
      return this.fail('failed', shown(cause, limits.hidesUserData), more, isFinal)
    } finally {
      timer.cancel()
      this.#aborts.delete(abort)
    }
  }

  #count(verdict: Verdict): Verdict {
    this.outcomes.set(verdict.outcome, (this.outcomes.get(verdict.outcome) ?? 0) + 1)
    return verdict
  }
}

function messageKey({ key, id }: HookRequest): string {
  return `${key()}${id ?? ''}`
}

/** For the log. The failure to connect to a name with several addresses has only a code. */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return inspect(error, { depth: 0 })
  return error.message || ((error as NodeJS.ErrnoException).code ?? error.name)
}

/** The first frame of an error's stack that is in a file. */
function placeOf(error: unknown): string | undefined {
  return error instanceof Error ? /^ +at (.*:\d+\)?)$/m.exec(error.stack ?? '')?.[1] : undefined
}
