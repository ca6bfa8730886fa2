// Turns a value for a declared channel into its payload.

import { describeIssues, type SchemaResult } from '../../standard-schema.ts'
import type { Family } from './family.ts'

export type Eventually<Value> = Value | Promise<Value>

/** The JSON text of a valid value, or a clause that says what is wrong with it. */
export type Encoded = { readonly json: string } | { readonly problem: string }

/** Validates a page's message. @param text Undefined if it is not UTF-8. */
export async function encodeFromPage(family: Family, text: string | undefined): Promise<Encoded> {
  const data = text === undefined ? undefined : parsed(text)
  return data === undefined ? { problem: 'is not JSON' } : encode(family, data)
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

export function encode({ schema }: Family, data: unknown): Eventually<Encoded> {
  const result = schema ? schema['~standard'].validate(data) : { value: data }
  return 'then' in result ? Promise.resolve(result).then(serialize) : serialize(result)
}

function serialize(result: SchemaResult<unknown>): Encoded {
  if (result.issues) return { problem: `is invalid: ${describeIssues(result.issues)}` }
  // JSON would make `{}` of these.
  const kind = Object.prototype.toString.call(result.value).slice(8, -1)
  if (/^(Promise|Map|Set|\w+Array|ArrayBuffer)$/.test(kind))
    return { problem: `must be a JSON value, got ${kind}` }
  try {
    const json = JSON.stringify(result.value) as string | undefined
    return json === undefined ? { problem: `must be a JSON value, got ${kind}` } : { json }
  } catch (error) {
    return { problem: `must be a JSON value: ${(error as Error).message}` }
  }
}
