/** The WebSocket URL for a provider's `url`. An HTTP URL is the server's base, as in `RESPCAST_URL`; of a list, the first counts. */
export function socketUrl(url: string): string {
  // Not `URL`: that of React Native is incomplete.
  const [first = ''] = url.trim().split(/\s*,\s*(?=(?:http|ws)s?:\/\/)/i)
  if (!/^(https?:\/\/|wss?:\/\/[^/]+$|\/$)/i.test(first)) return first
  const [, origin = '', path = '', query = ''] =
    /^(\w+:\/\/[^/?#]*)?([^?#]*)([^#]*)/.exec(first) ?? []
  return `${origin.replace(/^http/i, 'ws')}${path.replace(/(\/ws)?\/*$/, '')}/ws${query}`
}
