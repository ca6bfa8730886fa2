import { shown } from '../base/log.ts'
import { unitHint, withoutUnits } from './durations.ts'
import { parseMemory } from './values.ts'

/** One `history` line. Its limits apply to each channel that matches. */
export interface HistoryRule {
  /** A glob, as a byte string. */
  readonly pattern: string
  readonly count: number
  readonly ageMs: number
  /** Limit on the payloads together. */
  readonly bytes: number
  readonly hasSender: boolean
  readonly conflateMs: number
}

export const MAX_HISTORY_RULES = 32

const MB = 1_048_576

/** Numeric options: default, lowest and highest value. */
const NUMBERS = {
  count: { fallback: 100, min: 0, max: 100_000, unit: 'messages' },
  age: { fallback: 300, min: 1, max: 31_536_000, unit: 'seconds' },
  bytes: { fallback: MB, min: 1, max: 16 * MB, unit: 'bytes' },
  conflate: { fallback: 0, min: 0, max: 60_000, unit: 'milliseconds' },
} as const

type NumericOption = keyof typeof NUMBERS

/** Reads `<glob> [<option> <value> ...]`. @returns The rule, or what is wrong with it. */
export function readHistoryRule(words: readonly string[]): HistoryRule | string {
  const [pattern = '', ...options] = words
  if (pattern === '') return 'expected a channel pattern, as in: history room:* count 100'
  const values = new Map<string, number>()
  for (let at = 0; at < options.length; at += 2) {
    const name = (options[at] ?? '').toLowerCase()
    if (values.has(name)) return `option '${name}' is given twice`
    const value = readOption(name, options[at + 1])
    if (typeof value === 'string') return value
    values.set(name, value)
  }
  const number = (name: NumericOption): number => values.get(name) ?? NUMBERS[name].fallback
  return {
    pattern,
    count: number('count'),
    ageMs: number('age') * 1000,
    bytes: number('bytes'),
    hasSender: values.get('sender') === 1,
    conflateMs: number('conflate'),
  }
}

/** Writes a rule's durations as plain numbers, because gateways compare rules as text. */
export function canonicalRule(words: readonly string[]): readonly string[] {
  return words.map((word, at) => {
    const name = at > 0 && at % 2 === 0 ? (words[at - 1] ?? '').toLowerCase() : ''
    return isNumeric(name) ? withoutUnits(NUMBERS[name].unit, word) : word
  })
}

function readOption(name: string, text: string | undefined): number | string {
  if (name !== 'sender' && !isNumeric(name)) {
    return `unknown option '${shown(name)}', expected count, age, bytes, sender or conflate`
  }
  if (text === undefined) return `option '${name}' requires a value`
  if (name === 'sender') {
    const value = ['no', 'yes'].indexOf(text.toLowerCase())
    return value < 0 ? `sender is '${shown(text)}', expected yes or no` : value
  }
  const { min, max, unit } = NUMBERS[name]
  const value = Number(
    name === 'bytes' ? parseMemory(text) : /^\d+$/.exec(withoutUnits(unit, text))?.[0],
  )
  if (value >= min && value <= max) return value
  const hint = unitHint(text, unit, [min, max])
  return `${name} is '${shown(text)}', expected ${min} to ${max} ${unit}${hint ? `: ${hint}` : ''}`
}

function isNumeric(name: string): name is NumericOption {
  return Object.hasOwn(NUMBERS, name)
}
