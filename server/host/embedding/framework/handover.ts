// Nitro's development server runs each version of an application in a new thread, while the old one lives on for some seconds.

import { BroadcastChannel, isMainThread, threadId } from 'node:worker_threads'
import { isDevelopment } from './environment.ts'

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
