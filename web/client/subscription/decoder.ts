import { codecOf } from '../codec.ts'
import type { AnyCodec, CodecName } from '../codec.ts'
import type { Emitter } from '../emitter.ts'
import { DecodeError } from '../errors.ts'
import { describeIssues } from '../../../shared/base/standard-schema.ts'
import type { Schema, SchemaIssue, SchemaResult } from '../../../shared/base/standard-schema.ts'
import type { Message } from '../types.ts'

/** Undefined if the message is invalid. */
export type Decoded = Message<unknown> | undefined

/** Gives a message its `data`. Only an asynchronous schema returns a promise, which never rejects. */
export type Decoder = (raw: Message) => Decoded | Promise<Decoded>

/** The parts of a client that decoding uses. */
export interface DecoderHost {
  readonly events: Emitter
  /** The client's codec for a channel. Undefined: JSON with a schema, otherwise bytes. */
  codecOf(channel: string): CodecName | AnyCodec | undefined
  /** Sees the input and the result of a page's schema. */
  readonly validated?:
    | ((channel: string, input: unknown, result: SchemaResult<unknown>) => void)
    | undefined
}

/**
 * Combines a codec and a schema. Their failures are reported and never thrown: any publisher can send such a payload to every page.
 *
 * @throws {TypeError} For a schema that is none.
 */
export function decoderOf(
  host: DecoderHost,
  schema: Schema | undefined,
  codec?: CodecName | AnyCodec,
): Decoder {
  const standard = schema?.['~standard']
  if (schema !== undefined && typeof standard?.validate !== 'function')
    throw new TypeError('schema must be a Standard Schema, such as one of Zod, Valibot or ArkType')
  return (raw) => {
    const fail = (cause: unknown, issues?: readonly SchemaIssue[]): undefined => {
      host.events.report(new DecodeError(raw.channel, cause, issues))
    }
    let value: unknown
    const accept = (result: SchemaResult<unknown>): Decoded => {
      if (standard) host.validated?.(raw.channel, value, result)
      return result.issues
        ? fail(describeIssues(result.issues), result.issues)
        : { ...raw, data: result.value }
    }
    try {
      value = codecOf(codec ?? host.codecOf(raw.channel) ?? (schema && 'json')).decode(raw.payload)
      const result = standard ? standard.validate(value) : { value }
      return 'then' in result ? Promise.resolve(result).then(accept).catch(fail) : accept(result)
    } catch (cause) {
      return fail(cause)
    }
  }
}
