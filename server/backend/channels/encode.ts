// Turns a value for a declared channel into its payload.

import { jsonOf } from '../../../shared/base/json.ts'
import { isNamedEvent } from '../../../shared/protocol/named-events.ts'
import {
  describeIssues,
  type Schema,
  type SchemaResult,
} from '../../../shared/base/standard-schema.ts'
import { socketOf } from '../emit.ts'
import type { Template } from './template.ts'

/** A value, or its promise if a schema is asynchronous. */
export type Eventually<Value> = Value | Promise<Value>

/** The JSON text of a valid value, or a clause that says what is wrong with it. */
export type Encoded = { readonly json: string } | { readonly problem: string }

type Validate = (schema: Schema, value: unknown) => Eventually<SchemaResult<unknown>>

interface ZodSchema {
  safeParseAsync(value: unknown): Promise<{ data?: unknown; error?: SchemaResult<never> }>
}

const standard: Validate = (schema, value) => schema['~standard'].validate(value)

/** Zod's `validate` first tries a synchronous run, and abandons the promise of an asynchronous check. If that rejects, the process ends. */
const asynchronous: Validate = async (schema, value) => {
  const { vendor } = schema['~standard'] as { vendor?: string }
  if (vendor !== 'zod' || !('safeParseAsync' in schema)) return standard(schema, value)
  const { data, error } = await (schema as ZodSchema).safeParseAsync(value)
  return error ?? { value: data }
}

/** Continues at once unless a value is a promise, so that calls with synchronous schemas keep their order. */
export function andThen<Value extends object, Result>(
  value: Eventually<Value>,
  use: (value: Value) => Result,
): Eventually<Result> {
  return 'then' in value ? Promise.resolve(value).then(use) : use(value)
}

/** Validates a page's message. @param text Undefined if it is not UTF-8. */
export async function encodeFromPage(
  template: Template,
  text: string | undefined,
): Promise<Encoded> {
  const data = text === undefined ? undefined : parsed(text)
  if (data === undefined) return { problem: 'is not JSON' }
  // With an id, it could pass for a copy of another sender's event.
  const own = template.events && isNamedEvent(data) ? { ...data, id: undefined } : data
  return encode(template, own, asynchronous)
}

/** Validates a value, and serializes what its schema returns. */
export function encode(
  template: Template,
  value: unknown,
  validate = standard,
): Eventually<Encoded> {
  const { schema, events } = template
  if (events) return encodeEvent(events, value, validate)
  return andThen(schema ? validate(schema, value) : { value }, (result: SchemaResult<unknown>) =>
    result.issues
      ? { problem: `is invalid: ${describeIssues(result.issues)}` }
      : serialize(result.value, true),
  )
}

function encodeEvent(
  events: ReadonlyMap<string, Schema>,
  message: unknown,
  validate: Validate,
): Eventually<Encoded> {
  if (!isNamedEvent(message)) return { problem: 'must be an event: use emit(channel, event, data)' }
  const { event, data, socket, id } = message
  const schema = events.get(event)
  if (!schema) return { problem: `has the undeclared event ${JSON.stringify(event.slice(0, 100))}` }
  return andThen(validate(schema, data), (result: SchemaResult<unknown>) =>
    result.issues
      ? { problem: `is an invalid ${event}: ${describeIssues(result.issues)}` }
      : serialize({ event, data: result.value, socket: socketOf(socket), id }),
  )
}

/** Serializes a value that needs no further validation. */
export function serialize(value: unknown, converts = false): Encoded {
  try {
    return { json: jsonOf(value, converts) }
  } catch (error) {
    return { problem: (error as Error).message }
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
