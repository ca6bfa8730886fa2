/**
 * Marks a reload, so that an application can answer it with 401. After a redirect to its login, it would return to the reload's URL.
 * Another origin would have to allow the header.
 */
export function reloadHeader(url: string): Record<string, string> {
  return new URL(url, document.baseURI).origin === origin ? { 'Respcast-Reload': 'true' } : {}
}
