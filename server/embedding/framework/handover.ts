// Nitro's development server runs each version of an application in a new thread, while the old one lives on for some seconds.

import { BroadcastChannel, isMainThread, threadId } from 'node:worker_threads'
import { sleep, systemClock } from '../../base/clock.ts'
import { RespcastError } from '../../base/errors.ts'
import { isDevelopment } from './environment.ts'

/** Longer than a stop takes, which may wait 3 s for a hook. */
const PATIENCE_MS = 5_000
const POLL_MS = 50

let channel: BroadcastChannel | undefined

/** Tells the earlier threads that this one serves the application. @param onReplaced Runs when a later thread does so. */
export function takeOver(onReplaced: () => void): void {
  if (channel || isMainThread || !isDevelopment()) return
  channel = new BroadcastChannel('respcast.embed').unref()
  channel.addEventListener('message', (event) => {
    if ((event as Event & { readonly data: number }).data > threadId) onReplaced()
  })
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- It is no window.
  channel.postMessage(threadId)
}

/** Runs `start`. In development, it repeats that while the previous version of the application holds the folder or the port. */
export async function afterPrevious<Result>(start: () => Promise<Result>): Promise<Result> {
  const untilMs = systemClock.monotonicMs() + PATIENCE_MS
  for (;;) {
    try {
      return await start()
    } catch (error) {
      const isInUse =
        error instanceof RespcastError && ['ERR_DIR_IN_USE', 'ERR_LISTEN'].includes(error.code)
      if (!isInUse || !isDevelopment() || systemClock.monotonicMs() >= untilMs) throw error
      await sleep(POLL_MS)
    }
  }
}
