import { isLoopback } from '../base/addresses.ts'
import { fromByteString } from '../base/byte-string.ts'

/** One `publish-hook` line. */
export interface HookLine {
  /** A glob, as a byte string. */
  readonly pattern: string
  readonly url: URL
  readonly isOnLoopback: boolean
}

/** Reads `<glob> <url>`. @returns The line, or what is wrong with it. That never repeats the URL, which may hold a secret. */
export function readHookLine(words: readonly string[]): HookLine | string {
  const [pattern = '', bytes = ''] = words
  if (words.length !== 2 || pattern === '') {
    return 'expected a channel pattern and a URL, as in: publish-hook room:* http://127.0.0.1:3000/publish'
  }
  const text = fromByteString(bytes)
  if (!/^https?:\/\/[^/]/i.test(text) || !URL.canParse(text)) {
    return 'the second argument must be a URL that begins with http:// or https://'
  }
  const url = new URL(text)
  if (url.username !== '' || url.password !== '') {
    return 'the URL must not contain a user or password; requests are signed with publish-hook-secret-file'
  }
  return { pattern, url, isOnLoopback: isLoopback(url.hostname.replace(/^\[|\]$/g, '')) }
}
