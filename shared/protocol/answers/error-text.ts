/** Ends the text of a 413. The page keeps a rejected question, and would post it again with the next one. */
export const SEND_LESS = 'Reload the page, and send a shorter message or smaller files.'

/** By content, because Express labels an application's plain text as HTML too. */
const PAGE_OR_BINARY = /^\s*<[!?a-z]|^(?!\s*[[{"])[^]*<\/[a-z]\w*>|[^\P{Cc}\t\n\r]/iu

/** The stock responses of proxies, platforms and frameworks. */
const STOCK = /(payload|entity|content)[ _]too[ _]large|bad gateway|gateway time-?out/i

/** Returns what a user sees of an error response: the application's own text or JSON, or else a description. */
export function errorTextOf(status: number, body: string, fallback: string): string {
  const isStock = [413, 502, 504].includes(status) && STOCK.test(body)
  if (body.trim() && !isStock && !PAGE_OR_BINARY.test(body)) return body
  return status === 413
    ? `The request exceeds the body limit of the server or its proxy (status 413). ${SEND_LESS}`
    : fallback
}
