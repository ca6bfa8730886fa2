import { utf8Text } from '../../../shared/base/bytes.ts'
import { escapeInvisible } from '../../../shared/base/words.ts'
import { strictText } from './reply.ts'

/** A number of bytes for people: `512 B`, `1.5 KiB`. */
export function showBytes(bytes: number): string {
  let value = bytes
  for (const unit of ['B', 'KiB', 'MiB']) {
    if (value < 1024) return `${unit === 'B' ? Math.round(value) : value.toFixed(1)} ${unit}`
    value /= 1024
  }
  return `${value.toFixed(1)} GiB`
}

/** A figure for people: `7`, `12.4`, `1,234`, `45.6 k`, `1.2 M`. */
export function showFigure(value: number | undefined | null): string {
  if (value === undefined || value === null) return '–'
  if (value >= 1_000_000) return `${(value / 1_000_000).toFixed(1)} M`
  if (value >= 10_000) return `${(value / 1_000).toFixed(1)} k`
  if (value >= 100 || Number.isInteger(value)) return Math.round(value).toLocaleString('en')
  return value.toFixed(value < 1 ? 2 : 1)
}

/** `1 session`, `2 sessions`. */
export function plural(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`
}

/** A span for people: `8 s`, `1:05 min`, `2:30 h`, `3 d`. */
export function showSeconds(seconds: number): string {
  const whole = Math.max(0, Math.round(seconds))
  if (whole < 60) return `${whole} s`
  if (whole < 3600) return `${Math.floor(whole / 60)}:${twoDigits(whole % 60)} min`
  if (whole < 86_400) {
    return `${Math.floor(whole / 3600)}:${twoDigits(Math.floor(whole / 60) % 60)} h`
  }
  return `${Math.floor(whole / 86_400)} d`
}

/** The time of day, in the page's time zone. Milliseconds since 1970. */
export function showTime(ms: number): string {
  const date = new Date(ms)
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':')
}

/** Day and time, in the page's time zone: `2030-01-31 08:05:00`. Milliseconds since 1970. */
export function showDate(ms: number): string {
  const date = new Date(ms)
  const day = [date.getFullYear(), twoDigits(date.getMonth() + 1), twoDigits(date.getDate())]
  return `${day.join('-')} ${showTime(ms)}`
}

/** Formats the times in the options of a revocation. The patterns are anchored because names precede them. */
export function showRevocationOptions(options: string): string {
  return options
    .replace(
      /(?<=^| )BEFORE (\d+)(?=(?: HARD| PERSIST| TTL \d+)?$)/,
      (_all, ms: string) => `BEFORE ${showDate(Number(ms))}`,
    )
    .replace(/(?<=^| )TTL (\d+)$/, (_all, seconds: string) => `TTL ${showSeconds(Number(seconds))}`)
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0')
}

/** Display format of payloads. `auto`: as text if they are UTF-8 without control characters, else as hex. */
export type PayloadFormat = 'auto' | 'text' | 'hex' | 'json'

/** Control characters that texts contain: tab and line ends. */
const KEPT: ReadonlySet<string> = new Set(['\t', '\r', '\n'])

/** The joiner within an emoji, where it shows. */
const EMOJI_JOINER =
  /(?<=\p{Extended_Pictographic}(?:\p{Emoji_Modifier}|\ufe0f)?)\u200d(?=\p{Extended_Pictographic})/u

/** A text of strangers: characters that do not show, or that reorder what does, as `\u{202e}`. */
export function showText(text: string): string {
  if (!/[^ -~]/.test(text)) return text
  const escape = (char: string): string =>
    KEPT.has(char) ? char : `\\u{${(char.codePointAt(0) ?? 0).toString(16)}}`
  return text
    .split(EMOJI_JOINER)
    .map((part) => escapeInvisible(part, escape))
    .join('\u200d')
}

/** Indentation grows no further, so that deep nesting cannot blow a message up. */
const DEEPEST_INDENT = 20

/** Indents JSON, and keeps numbers as they were written: parsing would round 64-bit ids. @throws {SyntaxError} It is no JSON. */
function indentJson(text: string): string {
  JSON.parse(text)
  let depth = 0
  const line = (): string => `\n${'  '.repeat(Math.min(depth, DEEPEST_INDENT))}`
  return text.replaceAll(/"(?:[^"\\]|\\.)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') {
      depth++
      return token + line()
    }
    if (token === '}' || token === ']') {
      depth--
      return line() + token
    }
    if (token === ',') return token + line()
    if (token === ':') return ': '
    return token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : token.trim()
  })
}

/** Formats a payload, its texts as {@link showText} does. JSON that cannot be parsed is shown as with `auto`. */
export function showPayload(payload: Uint8Array, format: PayloadFormat): string {
  if (format === 'hex') return hexText(payload)
  if (format === 'text') return showText(utf8Text(payload))
  if (format === 'json') {
    try {
      return showText(indentJson(utf8Text(payload)))
    } catch {
      return showPayload(payload, 'auto')
    }
  }
  const text = strictText(payload)
  // Tab and line ends are the control characters that texts contain.
  return text === undefined || /[^\P{Cc}\t\r\n]/u.test(text) ? hexText(payload) : showText(text)
}

/** Bytes as pairs of hex digits. */
export function hexText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
}

/** The bytes that pairs of hex digits stand for, blanks ignored; undefined for anything else. */
export function parseHex(text: string): Uint8Array | undefined {
  const digits = text.replaceAll(/\s+/g, '')
  if (digits.length % 2 === 1 || !/^[0-9a-f]*$/i.test(digits)) return undefined
  return Uint8Array.from({ length: digits.length / 2 }, (_byte, at) =>
    Number.parseInt(digits.slice(2 * at, 2 * at + 2), 16),
  )
}
