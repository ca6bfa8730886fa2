import type { Fetch } from './key-fetch.ts'

/**
 * Fetches from a key server, honoring `HTTPS_PROXY`, `NO_PROXY` and a private CA. Plain HTTP is allowed only on loopback and never
 * goes to a proxy, which could replace the keys. undici is loaded only if it is needed.
 */
export const networkFetch: Fetch = async (url, { ca, ...init }) => {
  const proxy = process.env['https_proxy'] || process.env['HTTPS_PROXY'] || ''
  if (new URL(url).protocol !== 'https:' || (proxy === '' && ca === undefined))
    return fetch(url, init)
  const undici = await import('undici')
  init.signal.throwIfAborted()
  const tls = ca === undefined ? {} : { ca }
  const dispatcher = new undici.EnvHttpProxyAgent({
    httpProxy: '',
    httpsProxy: proxy === '' ? '' : proxyUrl(proxy),
    connect: tls,
    requestTls: tls,
  })
  // Keys are fetched minutes apart, so no connection is kept. The caller aborts when it has read the body.
  init.signal.addEventListener('abort', () => void dispatcher.destroy(), { once: true })
  return undici.fetch(url, { ...init, dispatcher })
}

/** Accepts `host:port` as curl does. The error omits the value, which may contain a password. */
function proxyUrl(value: string): string {
  const url = value.includes('://') ? value : `http://${value}`
  if (URL.canParse(url)) return url
  throw new Error('HTTPS_PROXY is not a valid URL')
}
