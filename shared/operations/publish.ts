import { bytesOfString, byteString, utf8ByteString } from '../base/bytes.ts'
import { withBatchIndex, isNotPublished } from '../protocol/texts.ts'
import type { CommandArgument } from '../protocol/resp/command.ts'
import { isError, type RespValue } from '../protocol/resp/types.ts'
import { MAX_BATCH_MESSAGES, MAX_ID_BYTES } from '../protocol/retry-window.ts'
import { errorPrefix } from '../protocol/error-prefix.ts'
import { checkFields } from './check.ts'
import {
  BackendError,
  badArgument,
  EXACT,
  fieldsOfLine,
  unknownOutcome,
  type ErrorFields,
} from './error.ts'
import { CHANNEL } from './fields.ts'
import { isFields } from './normalize.ts'
import { operation, sendAll } from './operation.ts'
import { integer, list, object, text, type ValueOf } from './schema.ts'

/** Redis' limit. Over HTTP, `http-max-payload` applies first. */
const MAX_PAYLOAD_BYTES = 512 * 1_048_576

/** The options of one message. Batches, `emit` and the types of every `publish` method derive theirs from these. */
const OPTIONS = {
  /** A repeat with the same id is not published again. */
  id: text('A repeat with the same id is not published again.', MAX_ID_BYTES),
}

/** See {@link OPTIONS}. */
export type MessageOptions = {
  readonly [Name in keyof typeof OPTIONS]?: ValueOf<(typeof OPTIONS)[Name]> | undefined
}

/** The keys of {@link MessageOptions}. */
export const MESSAGE_OPTIONS = Object.keys(OPTIONS) as readonly (keyof MessageOptions)[]

const CONTENT = {
  payload: text('The message.', MAX_PAYLOAD_BYTES, {
    minLength: 0,
    'x-expected': 'a string; serialize other values as JSON',
  }),
  b64payload: text('Bytes in base64, instead of payload.', MAX_PAYLOAD_BYTES, { minLength: 0 }),
  ...OPTIONS,
}

const MESSAGE = object({}, { channel: CHANNEL, ...CONTENT })

type Command = readonly CommandArgument[]

/** A valid message. */
export interface Content {
  readonly channel: string
  readonly content: string | Uint8Array
}

export const publish = operation({
  summary: 'Publishes a message, or a batch in order.',
  commands: ['publish'],
  input: object(
    {},
    {
      channel: CHANNEL,
      ...CONTENT,
      messages: list(
        'A batch, instead of the other arguments.',
        object({ channel: CHANNEL }, CONTENT),
        {
          maxItems: MAX_BATCH_MESSAGES,
        },
      ),
    },
  ),
  positional: ['channel', 'payload'],
  result: object(
    { receivers: integer('The receiver count, as PUBLISH returns it. For a batch, the sum.') },
    {
      exact: EXACT,
      results: list(
        'For a batch: one for each message.',
        object({ receivers: integer('Its receiver count.') }),
      ),
    },
  ),
  example: { channel: 'room:7', payload: 'hello' },
  exampleResult: { receivers: 1 },
  errors: {
    BADREQUEST: 'A batch uses one id for different messages. None of it is published.',
    KEYREUSED: 'The id was already used for a different message.',
    UNKNOWN: 'A message without an id may have been published, so a retry could repeat it.',
  },
  repeat: 'with-id',
  async run(link, input) {
    const { messages } = input
    const { defaultId } = link
    const exact = exactness(!link.hasUpstream)
    if (messages === undefined) {
      const command = commandOf(input, '', defaultId)
      const reply = await link.send(command)
      if (isError(reply)) throw new BackendError(causeOf([command], [reply]))
      return { receivers: Number(reply), ...exact }
    }
    const other = Object.keys(input).find((name) => name !== 'messages')
    if (other !== undefined) throw badArgument(other, 'cannot be combined with messages')
    const commands = messages.map((message, at) =>
      commandOf(message, `messages[${at}].`, defaultId && `${defaultId}/${at}`),
    )
    checkIds(messages)
    const replies = await sendAll(link, commands)
    if (replies.some(isError)) throw new BackendError({ ...failureOf(commands, replies), ...exact })
    const results = replies.map((reply) => ({ receivers: Number(reply) }))
    return {
      receivers: results.reduce((sum, { receivers }) => sum + receivers, 0),
      ...exact,
      results,
    }
  },
  show: ({ receivers, exact }) => ({ text: exact === false ? 'published' : String(receivers) }),
})

/**
 * Returns the field that marks a receiver count as not exact. An upstream counts each gateway and each recorder of a history as one
 * receiver, and no follower. The integer stays, because the libraries of earlier releases need it.
 */
export function exactness(isExact: boolean): { exact?: false } {
  return isExact ? {} : { exact: false }
}

/** Validates a message of a batch where the server's validator is not at hand. @throws {BackendError} */
export function checkMessage(message: unknown, at: number): void {
  checkedContent(message, `messages[${at}].`)
}

/** The same for any message. @param path Precedes an argument's name in errors. @throws {BackendError} */
export function checkedContent(message: unknown, path: string): Content {
  if (!isFields(message)) throw badArgument(path.slice(0, -1), 'must be an object')
  checkFields(MESSAGE, message, path)
  return contentOf(message, path)
}

/**
 * Rejects a batch that uses one id for different messages, of which only the first would be published. The code is `BADREQUEST`, after
 * which a library that has merged independent calls sends them apart.
 *
 * @throws {BackendError}
 */
export function checkIds(messages: readonly unknown[]): void {
  const firstUses = new Map<string, number>()
  const contentAt = (at: number): string[] => {
    checkMessage(messages[at], at)
    return commandOf(messages[at] as ValueOf<typeof MESSAGE>, '', undefined).map((word) =>
      word instanceof Uint8Array ? byteString(word) : utf8ByteString(word),
    )
  }
  for (const [at, message] of messages.entries()) {
    const id = isFields(message) && message['id']
    if (typeof id !== 'string') continue
    const first = firstUses.get(id) ?? at
    firstUses.set(id, first)
    if (first === at) continue
    const content = contentAt(first)
    if (contentAt(at).every((word, index) => word === content[index])) continue
    throw badArgument(
      `messages[${at}].id`,
      `is also the id of messages[${first}], which has another channel or payload. Give each message its own id`,
    )
  }
}

/** @param path Precedes the argument's name in errors. */
function commandOf(
  message: ValueOf<typeof MESSAGE>,
  path: string,
  defaultId: string | undefined,
): Command {
  const { id = defaultId } = message
  const { channel, content } = contentOf(message, path)
  return id === undefined ? ['PUBLISH', channel, content] : ['XPUBLISH', id, channel, content]
}

function contentOf(message: ValueOf<typeof MESSAGE>, path: string): Content {
  const { channel, payload, b64payload } = message
  if (channel === undefined) throw badArgument(`${path}channel`, 'is required')
  if (payload !== undefined && b64payload !== undefined) {
    throw badArgument(`${path}b64payload`, 'cannot be combined with payload')
  }
  const content = b64payload === undefined ? payload : decoded(b64payload, path)
  if (content === undefined) throw badArgument(`${path}payload`, 'is required')
  return { channel, content }
}

function decoded(base64: string, path: string): Uint8Array {
  try {
    return bytesOfString(atob(base64.replaceAll('-', '+').replaceAll('_', '/')))
  } catch {
    throw badArgument(`${path}b64payload`, 'must be base64')
  }
}

/** A batch with a failed message fails as a whole, so that no caller overlooks it. */
function failureOf(commands: readonly Command[], replies: readonly RespValue[]): ErrorFields {
  const cause = causeOf(commands, replies)
  return {
    ...cause,
    message: withBatchIndex(replies.findIndex(isError), cause.message),
    receivers: replies.map((reply) => (isError(reply) ? null : Number(reply))),
    errors: replies.map((reply, at) =>
      isError(reply) ? causeOf(commands.slice(at, at + 1), [reply]) : null,
    ),
  }
}

/** The first error, unless a repeat of the commands could publish twice. */
function causeOf(commands: readonly Command[], replies: readonly RespValue[]): ErrorFields {
  const lines = replies.map((reply) => (isError(reply) ? reply.message : undefined))
  const first = fieldsOfLine(lines.find((line) => line !== undefined) ?? '')
  const mayDuplicate = commands.some(([name], index) => {
    const line = lines[index]
    if (name === 'XPUBLISH') return false
    return line === undefined || (errorPrefix(line) === 'TRYAGAIN' && !isNotPublished(line))
  })
  return first.retry && mayDuplicate
    ? unknownOutcome(`${first.message}. Pass an id to make a retry safe`)
    : first
}
