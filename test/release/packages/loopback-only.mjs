// Preloaded into Next.js, which asks the npm registry about newer versions even with telemetry off.
const { fetch } = globalThis

globalThis.fetch = async (input, init) => {
  const { hostname } = new URL(input.url ?? input)
  if (!['', '127.0.0.1', 'localhost'].includes(hostname))
    throw new TypeError(`fetch failed: tests do not contact ${hostname}`)
  return fetch(input, init)
}
