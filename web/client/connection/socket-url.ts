/**
 * The WebSocket URL for a provider's `url`. An HTTP URL is the server's base, as in `RESPCAST_URL`; of a list, the first counts.
 *
 * @param isPathBase A relative URL, such as `/respcast`, is a base too.
 */
export function socketUrl(url: string, isPathBase = false): string {
  // Not `URL`: that of React Native is incomplete.
  const [first = ''] = url.trim().split(/\s*,\s*(?=(?:http|ws)s?:\/\/)/i)
  const isBase = /^(https?:\/\/|wss?:\/\/[^/]+$|\/$)/i.test(first)
  return isBase || (isPathBase && first.startsWith('/')) ? withDefaultPath(first) : first
}

/** Advice for a WebSocket URL that has never answered, unless it has the default path. Any path can be right, so none is rewritten. */
export function pathAdvice(url: string): string | undefined {
  // The query may hold a secret.
  const [given = ''] = url.split(/[?#]/)
  const usual = withDefaultPath(given)
  if (usual === given) return undefined
  return `Respcast cannot connect to ${given}. Unless ws-path or your proxy uses that path, set url to ${usual}`
}

/** Advice for a WebSocket URL that has never answered, although the application has given a token. */
export function proxyAdvice(url: string): string {
  return (
    `Respcast has a token, but cannot connect to ${url.split(/[?#]/)[0]}. Check url, that your proxy forwards WebSockets ` +
    "(in Vite: ws: true, without changeOrigin), and that the server allows this page's origin"
  )
}

function withDefaultPath(url: string): string {
  const [, origin = '', path = '', query = ''] =
    /^(\w+:\/\/[^/?#]*)?([^?#]*)([^#]*)/.exec(url) ?? []
  return `${origin.replace(/^http/i, 'ws')}${path.replace(/(\/ws)?\/*$/, '')}/ws${query}`
}
