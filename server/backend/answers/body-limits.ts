// Parsing and copying JSON cost by the value, so a limit on bytes does not bound them: 32 MB hold ten million objects.

import type { UIMessage } from 'ai'
import { Rejection, tooLarge } from './rejection.ts'

/** A page may post the whole chat. At four tokens for a key and its value, this fits a context of a million tokens. */
export const MAX_BODY_VALUES = 250_000

/** `JSON.stringify`, the SDK and database drivers recurse. */
const MAX_DEPTH = 256

/** For object keys and message ids. Engines do not hash very long strings, which makes a table of them quadratic. */
export const MAX_KEY_LENGTH = 8192

/** Rejects a text that would be expensive to parse. It leaves the syntax to the parser. @throws {Rejection} */
export function checkText(text: string, maxValues: number): void {
  let [values, depth, string] = [1, 0, '']
  // A key costs most when it is new, and a real chat repeats its keys.
  const keys = new Set<string>()
  // Text between two tokens is a number, a literal or white space.
  const token = /["[\]{},:]/g
  // In valid JSON, a value brings at most a key, a colon, two brackets and a comma.
  for (let tokens = 0; token.test(text); tokens++) {
    const at = token.lastIndex
    const char = text[at - 1]
    if (char === '"') {
      token.lastIndex = endOfString(text, at)
      string = text.slice(at, token.lastIndex - 1)
    } else if (char === ':') {
      if (string.length > MAX_KEY_LENGTH)
        throw new Rejection(400, `An object key is longer than ${MAX_KEY_LENGTH} characters.`)
      checkFifth(keys.add(string).size, maxValues, 'different object keys')
    } else if (char === ',') values++
    else if (char === '[' || char === '{') checkDepth(++depth)
    else depth--
    checkCount(Math.max(values, tokens / 5), maxValues)
  }
}

/** Rejects a parsed body with too many values or levels. @throws {Rejection} */
export function checkValue(body: unknown, maxValues: number): void {
  checkCount(countOf(body, maxValues), maxValues)
}

/** What a request adds to the chat has a lower limit, because every later question copies it several times. @throws {Rejection} */
export function checkAdded(
  stored: readonly UIMessage[],
  chat: readonly UIMessage[],
  maxValues: number,
): void {
  const known = new Set<unknown>(stored.flatMap(piecesOf))
  const added = chat.flatMap(piecesOf).filter((piece) => !known.has(piece))
  checkFifth(countOf(added, maxValues), maxValues, 'JSON values in new questions and tool results')
}

function piecesOf(message: UIMessage): unknown[] {
  return message.role === 'user' ? [message] : message.parts
}

/** Counts values, and stops above a limit. */
function countOf(value: unknown, limit: number, depth = 1): number {
  if (typeof value !== 'object' || value === null) return 1
  checkDepth(depth)
  let count = 1
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    count += countOf((value as Record<string, unknown>)[key], limit - count, depth + 1)
    if (count > limit) break
  }
  return count
}

function checkCount(values: number, maxValues: number): void {
  if (values > maxValues)
    throw tooLarge(`The request has more than ${maxValues} JSON values (maxBodyValues).`)
}

function checkFifth(count: number, maxValues: number, what: string): void {
  const limit = Math.ceil(maxValues / 5)
  if (count > limit)
    throw tooLarge(`The request has more than ${limit} ${what} (a fifth of maxBodyValues).`)
}

function checkDepth(depth: number): void {
  if (depth > MAX_DEPTH)
    throw new Rejection(400, `The request is nested deeper than ${MAX_DEPTH} levels.`)
}

/** Returns the index after the closing quote. */
function endOfString(text: string, start: number): number {
  let at = text.indexOf('"', start)
  if (at < 0) return text.length
  if (text[at - 1] === '\\')
    for (at = start; at < text.length && text[at] !== '"';) at += text[at] === '\\' ? 2 : 1
  return at + 1
}
