// Adapts to Turbo 7 and 8.

const STREAM_TYPE = 'text/vnd.turbo-stream.html'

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

const warned = new Set<string>()

/** Reports, once for each channel, that a message with a sender was not rendered. */
export function warnOfSender(channel: string, sender: string): void {
  if (warned.has(channel)) return
  warned.add(channel)
  console.warn(
    `Respcast: <respcast-channel turbo> reloads instead of rendering HTML that ${sender} published to ${JSON.stringify(channel)}. ` +
      'Publish streams from your backend with a password, and give pages another channel.',
  )
}

/** Fetches the stream that brings a page up to date. @throws If the response is no stream, such as a login page. */
export async function fetchStream(url: string): Promise<string> {
  const response = await fetch(url, { headers: { accept: STREAM_TYPE }, cache: 'no-store' })
  const type = response.headers.get('content-type')
  if (response.ok && type?.startsWith(STREAM_TYPE)) return response.text()
  throw new Error(`GET ${url} answered ${response.status} with ${type}, expected ${STREAM_TYPE}`)
}

/** Passes the headers of each request before it is sent. */
export function onTurboHeaders(listener: (headers: Record<string, string>) => void): void {
  document.addEventListener('turbo:before-fetch-request', (event) => {
    const { detail } = event as CustomEvent<{ fetchOptions: { headers: Record<string, string> } }>
    listener(detail.fetchOptions.headers)
  })
}
