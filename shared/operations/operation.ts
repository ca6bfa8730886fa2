import type { CommandArgument } from '../protocol/resp/command.ts'
import { isError, type RespValue } from '../protocol/resp/types.ts'
import { BackendError, fieldsOfLine } from './error.ts'
import type { Schema } from './schema.ts'

/** A logged-in connection, in RESP2 or RESP3. */
export interface Link {
  /** Runs a command after those of earlier calls. Strings are UTF-8. An error reply is a value. */
  send(command: readonly CommandArgument[]): Promise<RespValue>
  /** The same for a batch, if the link has a cheaper way. */
  sendAll?(commands: readonly (readonly CommandArgument[])[]): Promise<RespValue[]>
  /** The id of messages that have none: a request's `Idempotency-Key`. */
  readonly defaultId?: string | undefined
  /** The server is a gateway, whose receiver counts are not exact. */
  readonly hasUpstream?: boolean | undefined
  /** The ACL user, for error messages. */
  readonly user?: string | undefined
  /** The environment variable with that user's channels. */
  readonly channelVariable?: string | undefined
  /** The server's `jwt-max-token-size`, for a caller over HTTP. */
  readonly maxTokenBytes?: number | undefined
  /** Set within the server. See {@link forEach}. */
  readonly forEach?:
    | (<T>(items: Iterable<T>, visit: (item: T) => void) => Promise<void>)
    | undefined
  /** Serializes and empties a list that will be a field of the result, so that a long one never lies on the server's heap. It may wait for other long results. */
  readonly spill?: ((list: unknown[]) => Promise<void>) | undefined
}

/** A result for people. It holds users' text as it is, so escape it for a terminal. */
export interface Display {
  /** A table, by column title. */
  readonly rows?: readonly Readonly<Record<string, string | number | null>>[]
  /** A sentence, after the table. */
  readonly text?: string | undefined
}

/** A named task. It has no state and no permission logic: its commands run as the caller's ACL user. */
export interface Operation<
  Input = Record<string, unknown>,
  Result = Record<string, unknown>,
  Positional extends readonly string[] = readonly string[],
> {
  /** One line of help. */
  readonly summary: string
  /** The commands that it runs, as ACL rules name them. */
  readonly commands: readonly string[]
  readonly input: Schema<Input>
  /** The arguments that methods and the command line take by position. */
  readonly positional: Positional
  readonly result: Schema<Result>
  /** Valid arguments, for help texts and the reference. */
  readonly example: NoInfer<Input>
  /** A result of that example, for the reference. */
  readonly exampleResult: NoInfer<Result>
  /** The cause of each error code that is particular to it, for the reference. */
  readonly errors: Readonly<Record<string, string>>
  /** When a request that may have run can be sent again; by default always. `with-id`: within the retry window of publish ids. */
  readonly repeat?: 'with-id' | 'never'
  /** The time that a healthy server may need, beyond that of an ordinary request. */
  waitMs?(input: NoInfer<Input>): number
  /** @param input Valid by its schema. @throws {BackendError} */
  run(link: Link, input: NoInfer<Input>): Promise<NoInfer<Result>>
  show(result: NoInfer<Result>, input: NoInfer<Input>): Display
}

/** Infers the types of a table entry. */
export function operation<
  Input,
  Result,
  const Positional extends readonly (keyof Input & string)[],
>(entry: Operation<Input, Result, Positional>): Operation<Input, Result, Positional> {
  return entry
}

/** Runs a command. @throws {BackendError} For an error reply. */
export async function call(link: Link, ...command: readonly CommandArgument[]): Promise<RespValue> {
  return accepted(await link.send(command))
}

/** Runs commands in order, without waiting between them. An error reply is a value. */
export function sendAll(
  link: Link,
  commands: readonly (readonly CommandArgument[])[],
): Promise<RespValue[]> {
  return link.sendAll?.(commands) ?? Promise.all(commands.map((command) => link.send(command)))
}

/** Returns a reply that is no error. @throws {BackendError} */
export function accepted(reply: RespValue): RespValue {
  if (isError(reply)) throw new BackendError(fieldsOfLine(reply.message))
  return reply
}

/** The words of a command's option, or none without a value. */
export function option(name: string, value: string | number | undefined): string[] {
  return value === undefined ? [] : [name, String(value)]
}

/** Visits the items of a long reply. Within the server, it yields to other clients. */
export async function forEach<T>(
  link: Link,
  items: Iterable<T>,
  visit: (item: T) => void,
): Promise<void> {
  if (link.forEach) return link.forEach(items, visit)
  for (const item of items) visit(item)
}
