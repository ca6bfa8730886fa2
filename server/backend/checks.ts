// Checks of what the server cannot check, because it never sees it.

import { BackendError, badArgument } from '../../shared/operations/error.ts'
import type { CallOptions } from '../../shared/operations/methods.ts'
import { optionNames } from '../../shared/base/options.ts'

/** No operation nests its arguments deeper. This also ends a cycle. */
const MAX_DEPTH = 4

/** The error for a missing or invalid setting. @param problem Continues a sentence that begins with its name. */
export function badSetting(name: string, problem: string): BackendError {
  return new BackendError({ code: 'CONFIG', message: `${name} ${problem}`, retry: false })
}

/** Reports whether a value is an object with fields: not an array, a `Map`, a `Date` or a promise. */
export function isRecord(value: unknown): value is Record<string, unknown> {
  return kindOf(value) === 'Object'
}

const KINDS = {
  'a string': (value: unknown) => typeof value === 'string',
  'a boolean': (value: unknown) => typeof value === 'boolean',
  'a function': (value: unknown) => typeof value === 'function',
  'an object': (value: unknown) => typeof value === 'object' && value !== null,
  'a positive number': (value: unknown) => typeof value === 'number' && value > 0,
  "a positive number or 'auto'": (value: unknown) =>
    value === 'auto' || (typeof value === 'number' && value > 0),
  'a whole number': (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0,
  'an AbortSignal': (value: unknown) => 'throwIfAborted' in Object(value),
  'checked at use': () => true,
}

/** The expected kind of each option. */
export type OptionKinds<Options> = Readonly<Record<keyof Options, keyof typeof KINDS>>

/** Rejects unknown options, and values of the wrong kind. Errors never repeat a value. */
export function checkOptions<Options extends object>(
  options: Options,
  kinds: OptionKinds<Options>,
  fail: (name: string, problem: string) => Error = badArgument,
): void {
  if (!isRecord(options)) throw fail('options', 'must be an object')
  for (const name of optionNames(options)) {
    if (!Object.hasOwn(kinds, name))
      throw fail(name, `is not an option; expected ${Object.keys(kinds).join(', ')}`)
    const kind = kinds[name as keyof Options]
    if (options[name] !== undefined && !KINDS[kind](options[name]))
      throw fail(name, `must be ${kind}`)
  }
}

/** Checks a call of an operation. @throws {BackendError} For an invalid option, or a value that JSON would drop or change. */
export function checkCall(input: Record<string, unknown>, options: CallOptions): void {
  checkOptions(options, { signal: 'an AbortSignal', timeoutMs: 'a positive number' })
  for (const [name, value] of Object.entries(input)) checkValue(name, value, 1)
}

function checkValue(path: string, value: unknown, depth: number): void {
  if (
    value === null ||
    typeof value === 'string' ||
    typeof value === 'boolean' ||
    Number.isFinite(value)
  )
    return
  if (depth > MAX_DEPTH) throw badArgument(path, 'is nested too deeply')
  if (Array.isArray(value)) {
    for (const [at, item] of value.entries()) checkValue(`${path}[${at}]`, item, depth + 1)
  } else if (isRecord(value) && typeof value['toJSON'] !== 'function') {
    for (const [name, item] of Object.entries(value)) checkValue(`${path}.${name}`, item, depth + 1)
  } else {
    throw badArgument(
      path,
      `must be a plain JSON value, got ${typeof value === 'number' ? value : kindOf(value)}`,
    )
  }
}

function kindOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}
