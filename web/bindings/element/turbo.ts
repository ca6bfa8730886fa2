// Adapts to Turbo 7 and 8.

const STREAM_TYPE = 'text/vnd.turbo-stream.html'

const VISIT_EVENTS = {
  /** A form's redirect is fetched before its visit starts. */
  start: ['turbo:submit-start', 'turbo:visit'],
  render: ['turbo:before-render'],
  morphed: ['turbo:morph'],
  rendered: ['turbo:render'],
  end: ['turbo:load'],
}

interface Turbo {
  connectStreamSource(source: EventTarget): void
  disconnectStreamSource(source: EventTarget): void
}

/** Makes an element a stream source: Turbo then renders its `message` events. @returns A function that undoes it. */
export function connectToTurbo(source: EventTarget): () => void {
  const { Turbo } = globalThis as { Turbo?: Turbo }
  if (!Turbo) throw new TypeError('<respcast-channel turbo> needs Turbo on the page')
  Turbo.connectStreamSource(source)
  return () => Turbo.disconnectStreamSource(source)
}

/** Has Turbo render the streams of a source. @param begin Called before each is rendered. It returns the function to call afterwards. */
export function renderStream(source: EventTarget, html: string, begin: () => () => void): void {
  // Turbo announces each stream at once, and renders it in the next frame.
  const wrap = (event: Event): void => {
    const { detail } = event as CustomEvent<{ render?: (stream: unknown) => unknown } | null>
    const render = detail?.render
    if (!render) return
    detail.render = (stream) => {
      const end = begin()
      try {
        return render(stream)
      } finally {
        end()
      }
    }
  }
  addEventListener('turbo:before-stream-render', wrap)
  source.dispatchEvent(new MessageEvent('message', { data: html }))
  removeEventListener('turbo:before-stream-render', wrap)
}

/** Reports a phase of each visit of Turbo Drive. */
export function onTurboVisit(
  phase: keyof typeof VISIT_EVENTS,
  listener: () => unknown,
  signal?: AbortSignal,
): void {
  for (const type of VISIT_EVENTS[phase])
    document.addEventListener(type, listener, { ...(signal && { signal }) })
}

/** Reports whether Turbo Drive shows a cached page while it fetches the current one. */
export function isPreview(): boolean {
  return document.documentElement.hasAttribute('data-turbo-preview')
}

const warned = new Set<string>()

/** Reports, once for each channel, why a message was not rendered. */
export function warnOfReload(channel: string, sender: string | undefined): void {
  if (warned.has(channel)) return
  warned.add(channel)
  const name = JSON.stringify(channel)
  console.warn(
    'Respcast: <respcast-channel turbo> reloads instead of rendering HTML that ' +
      (sender
        ? `${sender} published to ${name}. Publish streams from your backend with a password, and give pages another channel.`
        : `a page may have published to ${name}. The channel needs a history rule with "sender yes", or the declaration ` +
          'history: { sender: true }, and the page needs the permission to follow it.'),
  )
}

/**
 * Fetches the stream that brings a page up to date.
 *
 * @param rejected Called if the response may mean that the session has ended.
 * @throws If the response is no stream, such as a login page.
 */
export async function fetchStream(url: string, rejected: () => unknown): Promise<string> {
  const headers = {
    // As Turbo sends it. Rails looks for a stream's partials only in the formats that are listed here.
    accept: `${STREAM_TYPE}, text/html, application/xhtml+xml`,
    // Another origin would have to allow the header.
    ...(new URL(url, document.baseURI).origin === origin && { 'respcast-reload': 'true' }),
  }
  const response = await fetch(url, { headers, cache: 'no-store' }).catch((error: unknown) => {
    // A redirect to a login page on another origin looks like a network failure.
    rejected()
    throw error
  })
  if (isStream(response)) return response.text()
  const type = response.headers.get('content-type')
  if (response.redirected || [401, 403].includes(response.status)) rejected()
  throw new Error(`GET ${url} answered ${response.status} with ${type}, expected ${STREAM_TYPE}`)
}

function isStream({ ok, headers }: Response): boolean {
  return ok && headers.get('content-type')?.startsWith(STREAM_TYPE) === true
}

/** Passes the headers of each request before it is sent. */
export function onTurboHeaders(listener: (headers: Record<string, string>) => void): void {
  document.addEventListener('turbo:before-fetch-request', (event) => {
    const { detail } = event as CustomEvent<{ fetchOptions: { headers: Record<string, string> } }>
    listener(detail.fetchOptions.headers)
  })
}
