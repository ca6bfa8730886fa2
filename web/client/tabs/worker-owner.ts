let frame: HTMLIFrameElement | undefined

/**
 * Starts or joins a shared worker, such that a page in the back/forward cache does not keep it alive.
 *
 * WebKit suspends a worker whose pages are all in that cache, before it has read their last messages. Its connection stays open, and
 * the user stays in its rooms. So in WebKit an empty frame owns the worker, and is removed with `pagehide`: a worker without owners ends.
 *
 * @param create Uses the global `SharedWorker`, because bundlers recognize no other constructor.
 */
export function startWorker(create: () => SharedWorker): SharedWorker {
  if (!navigator.vendor?.startsWith('Apple')) return create()
  if (!frame?.isConnected) {
    frame = document.createElement('iframe')
    frame.style.display = 'none'
    // Routers replace the contents of the head and the body.
    document.documentElement.append(frame)
    addEventListener('pagehide', () => frame?.remove(), { once: true })
  }
  const ofPage = SharedWorker
  globalThis.SharedWorker = (frame.contentWindow as typeof window).SharedWorker
  try {
    return create()
  } finally {
    globalThis.SharedWorker = ofPage
  }
}
