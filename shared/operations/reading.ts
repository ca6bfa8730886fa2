import { comparePositions, parsePosition, type Position } from '../position.ts'
import { bytesOf, listOf, numberOf, pairsOf, recordOf, textOf } from '../resp/shape.ts'
import { isError, isTagged, type RespValue } from '../resp/types.ts'
import { subjectOf } from '../subject.ts'
import { BackendError } from './error.ts'
import { CHANNEL, EXACT_BYTES, POSITION, shownTime, textField } from './fields.ts'
import { accepted, call, operation, option, type Display } from './operation.ts'
import { choice, integer, list, map, object, orNull, string, type ValueOf } from './schema.ts'

const DEFAULT_COUNT = 100
const COUNT = integer(`The most messages to return for a channel. Default: ${DEFAULT_COUNT}.`, {
  minimum: 1,
  maximum: 1_000,
})

const MESSAGE = object(
  {
    channel: string('Its channel.'),
    position: string('Its position.'),
    payload: string('The message, as UTF-8 text.'),
    sender: orNull(string('The verified sender, such as jwt:42.')),
    subject: orNull(string("The sender's subject, such as 42.")),
    time: integer('When it was recorded, in Unix milliseconds.'),
  },
  { b64payload: EXACT_BYTES },
)

/** A message from a channel's history. */
export type KeptMessage = ValueOf<typeof MESSAGE>

const FOLLOW_FROM = string('A follower from this position receives every later message.')

export const position = operation({
  summary: 'Returns the position from which a page follows a channel.',
  commands: ['xposition', 'xrevrange'],
  input: object({ channel: CHANNEL }),
  positional: ['channel'],
  result: object({ position: FOLLOW_FROM }),
  example: { channel: 'room:7' },
  async run(link, { channel }) {
    // Fails if the channel has no history rule.
    await call(link, 'XREVRANGE', channel, '+', '-', 'COUNT', '1')
    return { position: textOf(await call(link, 'XPOSITION')) }
  },
  show: (result) => ({ text: result.position }),
})

export const history = operation({
  summary: "Returns a page of a channel's kept messages.",
  commands: ['xposition', 'xrange', 'xrevrange'],
  input: object(
    { channel: CHANNEL },
    {
      count: COUNT,
      cursor: orNull({ ...POSITION, description: 'The cursor of the previous page.' }),
      order: choice('desc, the default, is newest first.', 'desc', 'asc'),
    },
  ),
  positional: ['channel'],
  result: object({
    messages: list('The page.', MESSAGE),
    cursor: orNull(string('Selects the next page. Null after the last.')),
    position: FOLLOW_FROM,
  }),
  example: { channel: 'room:7', count: 20 },
  async run(link, { channel, count = DEFAULT_COUNT, cursor, order }) {
    const head = textOf(await call(link, 'XPOSITION'))
    const after = cursor && `(${cursor}`
    const range =
      order === 'asc'
        ? ['XRANGE', channel, after ?? '-', head]
        : ['XREVRANGE', channel, after ?? head, '-']
    // One more shows whether there is another page.
    const found = messagesOf(
      channel,
      await call(link, ...range, 'COUNT', `${count + 1}`, 'WITHTIME'),
    )
    const last = found.length > count ? found[count - 1] : undefined
    return { messages: found.slice(0, count), cursor: last?.position ?? null, position: head }
  },
  show: ({ messages, cursor }) => ({
    ...shown(messages),
    ...(cursor && { text: `The cursor of the next page is ${cursor}` }),
  }),
})

export const read = operation({
  summary: 'Returns the messages after a position in each channel, and can wait for them.',
  commands: ['xposition', 'xread'],
  input: object(
    {
      channels: map(
        'A position for each channel name. 0 is all that is kept, and $ is now.',
        {
          ...POSITION,
          pattern: `${POSITION.pattern}|^[0$]$`,
          'x-expected': 'a position, "0" or "$"',
        },
        { propertyNames: CHANNEL, minProperties: 1, maxProperties: 1_000 },
      ),
    },
    {
      count: COUNT,
      waitMs: integer('The longest wait for a message. Default: 0.', {
        minimum: 0,
        maximum: 60_000,
      }),
    },
  ),
  positional: ['channels'],
  result: object({
    messages: list('Oldest first.', MESSAGE),
    channels: map('The argument of the next call.', string('A position.')),
  }),
  example: { channels: { 'room:7': '0' } },
  waitMs: ({ waitMs = 0 }) => waitMs,
  async run(link, { channels, count = DEFAULT_COUNT, waitMs }) {
    const head = textOf(await call(link, 'XPOSITION'))
    const names = Object.keys(channels)
    const starts = Object.values(channels).map((start) => (start === '$' ? head : start))
    const options = [...option('COUNT', count), ...option('BLOCK', waitMs || undefined)]
    const reply = await link.send(['XREAD', ...options, 'STREAMS', ...names, ...starts])
    const messages = streamsOf(withoutGap(reply, names))
      .flatMap(([name, entries]) => messagesOf(textOf(name), entries))
      .sort((a, b) => compare(a.position, b.position))
    // A channel without a message is complete up to the head. A fresh position survives the eviction of other channels.
    const next = new Map(names.map((name) => [name, head]))
    for (const message of messages) next.set(message.channel, message.position)
    return { messages, channels: Object.fromEntries(next) }
  },
  show: ({ messages }) => shown(messages),
})

/** Reads the entries of a range. */
export function messagesOf(channel: string, entries: RespValue | undefined): KeptMessage[] {
  return listOf(entries).map((entry) => {
    const [id, pairs] = listOf(entry)
    const fields = recordOf(pairs)
    const sender = textOf(fields.get('sender'))
    return {
      channel,
      position: textOf(id),
      ...textField('payload', bytesOf(fields.get('payload'))),
      sender: sender || null,
      subject: subjectOf(sender)?.sub ?? null,
      time: numberOf(fields.get('time')) ?? 0,
    }
  })
}

function streamsOf(reply: RespValue): readonly (readonly RespValue[])[] {
  return isTagged(reply) ? pairsOf(reply) : listOf(reply ?? []).map(listOf)
}

function withoutGap(reply: RespValue, names: readonly string[]): RespValue {
  const [, named, after] = (isError(reply) && /^GAP (.*) (\S+)$/s.exec(reply.message)) || []
  if (named === undefined) return accepted(reply)
  // An error line cannot hold these characters.
  const channel = names.find((name) => name.replaceAll(/[\0\r\n]/g, ' ') === named) ?? named
  const message = `${named} lost messages after your position; continue from ${after}`
  throw new BackendError({ code: 'GAP', message, retry: false, channel, position: after })
}

function compare(a: string, b: string): number {
  return comparePositions(parsePosition(a) as Position, parsePosition(b) as Position)
}

function shown(messages: readonly KeptMessage[]): Display {
  if (messages.length === 0) return { text: 'No messages.' }
  return {
    rows: messages.map((message) => ({
      position: message.position,
      time: shownTime(message.time),
      channel: message.channel,
      sender: message.sender,
      payload: message.payload,
    })),
  }
}
