import type { Clock } from './clock.ts'

/** Time that all scheduled work together may take per event-loop iteration, in ms. */
const BUDGET_MS = 4

/** Items that {@link Scheduler.forEach} visits between two readings of the clock. */
const BATCH_SIZE = 32

/** Works for about `shareMs`, and always makes progress. @returns True if work remains. */
type Job = (shareMs: number) => boolean

/** Progress of a {@link Scheduler.forEach}. */
export interface Progress {
  readonly isDone: boolean
}

/** The share of the budget that an async loop runs on: `if (slice.isOver) await slice.next()`. */
export interface TimeSlice {
  readonly isOver: boolean
  /** Resolves at the end of an iteration, with a new share. */
  next(): Promise<void>
}

/**
 * Spreads long work over event-loop iterations, so that replies, messages and heartbeats are not starved.
 *
 * All work draws on one time budget. At the end of each iteration the budget is renewed and divided evenly among the waiting
 * jobs. What they leave is available to work that starts within a call. A step is never interrupted, so it can overrun the budget.
 *
 * A job is a {@link forEach}, a {@link timeSlice} or a named queue of tasks. Put work that each client can cause into a queue:
 * it then gets one share, however many clients cause it.
 */
export class Scheduler {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #atEndOfTurn: (callback: () => void) => void
  /** Longest wait first. */
  readonly #jobs: Job[] = []
  /** Queues that hold tasks, by name. */
  readonly #queues = new Map<string, (() => void)[]>()
  #spentMs = 0
  #isScheduled = false

  /** @param atEndOfTurn Calls back once the I/O of the current iteration has been handled. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, atEndOfTurn: (callback: () => void) => void) {
    this.#clock = clock
    this.#atEndOfTurn = atEndOfTurn
  }

  /**
   * Visits all items, then calls `done`. Fewer than {@link BATCH_SIZE} items are always finished within the call, and more if the
   * budget allows.
   *
   * @param items May change meanwhile, as a map or a set may.
   * @param visit Receives the monotonic time at which its batch began.
   */
  forEach<T>(
    items: Iterable<T>,
    visit: (item: T, nowMs: number) => void,
    done?: () => void,
  ): Progress {
    const iterator = items[Symbol.iterator]()
    const progress = { isDone: false }
    const visitBatch = (nowMs: number): boolean => {
      for (let count = 0; count < BATCH_SIZE && !progress.isDone; count++) {
        const next = iterator.next()
        if (next.done === true) {
          progress.isDone = true
          done?.()
        } else visit(next.value, nowMs)
      }
      return !progress.isDone
    }
    const job: Job = (shareMs) => this.#work(visitBatch, shareMs)
    if (job(this.#remainingMs)) this.#add(job)
    return progress
  }

  /**
   * Runs a task at the end of an iteration, after the earlier tasks of its queue. A task that is added while its queue is running
   * waits for the next iteration.
   */
  enqueue(queue: string, task: () => void): void {
    const waiting = this.#queues.get(queue)
    if (waiting) {
      waiting.push(task)
      return
    }
    const tasks = [task]
    this.#queues.set(queue, tasks)
    this.#add((shareMs) => {
      this.#runTasks(tasks, shareMs)
      if (tasks.length === 0) this.#queues.delete(queue)
      return tasks.length > 0
    })
  }

  /** Runs a task within the call if its queue is empty and budget remains. Otherwise enqueues it. */
  runOrEnqueue(queue: string, task: () => void): void {
    if (this.#remainingMs <= 0 || this.#queues.has(queue)) this.enqueue(queue, task)
    else this.#runTasks([task], 0)
  }

  /** Enqueues `step` again and again until it returns false. */
  repeat(queue: string, step: () => boolean): void {
    this.enqueue(queue, () => {
      if (step()) this.repeat(queue, step)
    })
  }

  /** Starts a time slice with the remaining budget. */
  timeSlice(): TimeSlice {
    const clock = this.#clock
    let endMs = clock.monotonicMs() + this.#remainingMs
    return {
      get isOver() {
        return clock.monotonicMs() >= endMs
      },
      next: async () => {
        const grantedMs = await new Promise<number>((resolve) => {
          this.#add((shareMs) => {
            // The loop resumes after all jobs have run, so it is charged in advance.
            this.#spentMs += shareMs
            resolve(shareMs)
            return false
          })
        })
        endMs = clock.monotonicMs() + grantedMs
      },
    }
  }

  get #remainingMs(): number {
    return BUDGET_MS - this.#spentMs
  }

  /** Runs and removes tasks from the front, at most those that are waiting at the start. */
  #runTasks(tasks: (() => void)[], shareMs: number): void {
    const { length } = tasks
    let taken = 0
    try {
      this.#work(() => {
        tasks[taken++]?.()
        return taken < length
      }, shareMs)
    } finally {
      tasks.splice(0, taken)
    }
  }

  /** Takes at least one step, and more until `shareMs` have passed. @returns The result of the last step. */
  #work(step: (nowMs: number) => boolean, shareMs: number): boolean {
    const spentMs = this.#spentMs
    const startMs = this.#clock.monotonicMs()
    let nowMs = startMs
    let hasMore: boolean
    do {
      hasMore = step(nowMs)
      nowMs = this.#clock.monotonicMs()
      // Assigned, not added: work that a step starts within its call must not be charged twice.
      this.#spentMs = spentMs + nowMs - startMs
    } while (hasMore && nowMs - startMs < shareMs)
    this.#schedule()
    return hasMore
  }

  #add(job: Job): void {
    this.#jobs.push(job)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isScheduled || (this.#jobs.length === 0 && this.#spentMs === 0)) return
    this.#isScheduled = true
    this.#atEndOfTurn(this.#runJobs)
  }

  readonly #runJobs = (): void => {
    this.#spentMs = 0
    try {
      for (let left = this.#jobs.length; left > 0 && this.#remainingMs > 0; left--) {
        // A job that throws stays in the list, in case the process survives the exception.
        const hasMore = (this.#jobs[0] as Job)(this.#remainingMs / left)
        const job = this.#jobs.shift() as Job
        if (hasMore) this.#jobs.push(job)
      }
    } finally {
      // Last, so that the flusher writes the output of these jobs before they run again.
      this.#isScheduled = false
      this.#schedule()
    }
  }
}

/** {@link Scheduler.forEach} for async code. It rejects with the first error of `visit`, and skips the remaining items. */
export function visitAll<T>(
  scheduler: Pick<Scheduler, 'forEach'>,
  items: Iterable<T>,
  visit: (item: T) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let hasFailed = false
    const guarded = (item: T): void => {
      try {
        if (!hasFailed) visit(item)
      } catch (error) {
        hasFailed = true
        reject(error)
      }
    }
    scheduler.forEach(items, guarded, resolve)
  })
}
