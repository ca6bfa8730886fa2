import { codecOf } from '../codec.ts'
import type { AnyCodec, CodecName } from '../codec.ts'
import type { Emitter } from '../emitter.ts'
import { DecodeError } from '../errors.ts'
import { describeIssues } from '../../../shared/standard-schema.ts'
import type { Schema, SchemaIssue, SchemaResult } from '../../../shared/standard-schema.ts'
import type { Message } from '../types.ts'

/** Undefined if the message is invalid. */
export type Decoded = Message<unknown> | undefined

/** Gives a message its `data`. Only an asynchronous schema returns a promise, which never rejects. */
export type Decoder = (raw: Message) => Decoded | Promise<Decoded>

/**
 * Combines a codec and a schema. Their failures are reported and never thrown: any publisher can send such a payload to every page.
 *
 * @param codec Undefined: JSON with a schema, otherwise bytes.
 * @throws {TypeError} For a schema that is none.
 */
export function decoderOf(
  codec: CodecName | AnyCodec | undefined,
  schema: Schema | undefined,
  events: Emitter,
): Decoder {
  const standard = schema?.['~standard']
  if (schema !== undefined && typeof standard?.validate !== 'function')
    throw new TypeError('schema must be a Standard Schema, such as one of Zod, Valibot or ArkType')
  const chosen = codecOf(codec ?? (schema && 'json'))
  return (raw) => {
    const fail = (cause: unknown, issues?: readonly SchemaIssue[]): undefined => {
      events.report(new DecodeError(raw.channel, cause, issues))
    }
    const accept = (result: SchemaResult<unknown>): Decoded =>
      result.issues
        ? fail(describeIssues(result.issues), result.issues)
        : { ...raw, data: result.value }
    try {
      const value = chosen.decode(raw.payload)
      const result = standard ? standard.validate(value) : { value }
      return 'then' in result ? Promise.resolve(result).then(accept).catch(fail) : accept(result)
    } catch (cause) {
      return fail(cause)
    }
  }
}
