import { useEffect, useRef, useState } from 'preact/hooks'
import type { CommandSource } from './command-log.ts'
import { isDisconnect } from './errors.ts'
import { useSession } from './session.ts'

/** A reload waits at least this many times as long as the last load took, so that lists do not fill a slow link. */
const REST_FACTOR = 3

/** The interval of a view that has no reason for another. Milliseconds. */
export const USUAL_REFRESH_MS = 5_000

/** A value that is loaded from the server, and can be reloaded. */
export interface Resource<Value> {
  /** Undefined before the first load, and after a failed one. It stays during an outage, which the shell marks. */
  readonly value: Value | undefined
  /** Error of the last attempt, unless the connection was down. */
  readonly error: unknown
  readonly loading: boolean
  /** Loads again now. */
  readonly refresh: () => void
}

/**
 * Loads a value when the view is shown, when `key` changes, after a reconnect, on request, and at an interval while the page is
 * visible. Answers of an earlier key are dropped.
 *
 * @param everyMs Interval, counted from the answer; undefined for none.
 */
export function useResource<Value>(
  load: (source: CommandSource) => Promise<Value>,
  key = '',
  everyMs?: number,
): Resource<Value> {
  const [value, setValue] = useState<{ key: string; value: Value }>()
  const [error, setError] = useState<{ key: string; failure: unknown }>()
  const [loading, setLoading] = useState(true)
  const [asked, setAsked] = useState(0)
  const logins = useSession().logins.value
  const latest = useRef(load)
  latest.current = load

  useEffect(() => {
    let current = true
    let timer: ReturnType<typeof setTimeout> | undefined
    const run = async (source: CommandSource): Promise<void> => {
      if (source === 'refresh' && document.visibilityState === 'hidden') return again(0)
      if (source === 'user') setLoading(true)
      const startedMs = performance.now()
      try {
        const loaded = await latest.current(source)
        if (!current) return
        setValue({ key, value: loaded })
        setError(undefined)
      } catch (failure) {
        if (!current) return
        const isDown = isDisconnect(failure)
        setError(isDown ? undefined : { key, failure })
        // The next login loads it.
        if (isDown) return
        setValue(undefined)
      }
      setLoading(false)
      again(performance.now() - startedMs)
    }
    const again = (tookMs: number): void => {
      if (!current || everyMs === undefined) return
      timer = setTimeout(() => void run('refresh'), Math.max(everyMs, REST_FACTOR * tookMs))
    }
    void run('user')
    return () => {
      current = false
      clearTimeout(timer)
    }
  }, [key, asked, everyMs, logins])

  return {
    value: value?.key === key ? value.value : undefined,
    error: error?.key === key ? error.failure : undefined,
    loading,
    refresh: () => setAsked((times) => times + 1),
  }
}

/** A {@link Resource} that loads only once it has been asked. */
interface Inquiry<Question, Value> extends Resource<Value | undefined> {
  /** Undefined withdraws the question, and its answer. */
  readonly ask: (question: Question | undefined) => void
}

/** Answers a question from a form, and keeps the answer current for as long as it is shown. */
export function useInquiry<Question, Value>(
  load: (question: Question, source: CommandSource) => Promise<Value>,
): Inquiry<Question, Value> {
  const [{ question, count }, setAsked] = useState<{ question?: Question; count: number }>({
    count: 0,
  })
  const resource = useResource(
    async (source) => (question === undefined ? undefined : load(question, source)),
    String(count),
    question === undefined ? undefined : USUAL_REFRESH_MS,
  )
  const ask = (next: Question | undefined): void =>
    setAsked((old) => ({ ...(next !== undefined && { question: next }), count: old.count + 1 }))
  return { ...resource, ask }
}

/** Runs actions of the operator one at a time, and keeps the error of the last one for its message. */
interface Action {
  /** Undefined while nothing failed. */
  readonly error: unknown
  readonly isRunning: boolean
  /** @returns False if the work threw, or was dropped because earlier work is still running. */
  readonly run: (work: () => Promise<void>) => Promise<boolean>
  readonly clear: () => void
}

/** An {@link Action} of a view. */
export function useAction(): Action {
  const [error, setError] = useState<unknown>()
  const [isRunning, setIsRunning] = useState(false)
  // State would change only with the next render.
  const lock = useRef(false)
  const clear = (): void => setError(undefined)
  const run = async (work: () => Promise<void>): Promise<boolean> => {
    if (lock.current) return false
    setIsRunning((lock.current = true))
    clear()
    try {
      await work()
      return true
    } catch (failure) {
      setError(failure)
      return false
    } finally {
      setIsRunning((lock.current = false))
    }
  }
  return { error, isRunning, run, clear }
}
