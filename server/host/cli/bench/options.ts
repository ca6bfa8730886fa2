import { badArgument } from '../../../../shared/operations/error.ts'
import {
  choice,
  integer,
  object,
  text,
  type ValueOf,
} from '../../../../shared/operations/schema.ts'

/** A payload begins with its sequence number, in this many digits. */
export const SEQUENCE_DIGITS = 8

const MAX_MESSAGES = 10 ** SEQUENCE_DIGITS

/** The public limits admit this many clients from one address at once. */
const DEFAULTS = { clients: 100, channels: 10, rate: 100, size: 128, duration: 10 }

/** What a run generates. The rate is per second, the size in bytes, the duration in seconds. */
export type Load = Readonly<typeof DEFAULTS>

const amount = (key: keyof Load, description: string, maximum: number, minimum = 1) =>
  integer(`${description} Default: ${DEFAULTS[key]}.`, { minimum, maximum })

/** The command's entry in the table of remote commands. */
export const BENCH = {
  summary: 'Generates load on channels of its own, and prints latency and losses.',
  input: object(
    {},
    {
      url: text(
        'Where clients connect, or several URLs with commas. Default: the http-port of the configuration.',
        4_096,
      ),
      clients: amount('clients', 'WebSocket clients, each on one channel.', 1_000_000),
      channels: amount('channels', 'Channels, which share the clients evenly.', 1_000_000),
      rate: amount('rate', 'Messages per second, over all channels.', 1_000_000),
      size: amount('size', 'Bytes per message.', 1_048_576, SEQUENCE_DIGITS),
      duration: amount('duration', 'Seconds to publish, or a duration such as 5m.', 86_400),
      mode: choice(
        'Whether clients use history. Default: follow if a history rule matches.',
        'follow',
        'subscribe',
      ),
      prefix: text('Put this before the channel names, bench:<run>:<number>.', 128, {
        pattern: '^[\\w:./-]+$',
        'x-expected': 'letters, digits or _:./- without a wildcard, such as room:',
      }),
      publishTo: text(
        'Bypass the gateway: the word upstream, or the redis:// URL of one of its nodes.',
        4_096,
      ),
      tokenFile: text(
        'Use the token in this file for all clients, instead of minting one for each.',
        4_096,
      ),
      httpPort: integer('Override the http-port of the configuration.', {
        minimum: 1,
        maximum: 65_535,
      }),
    },
  ),
  positional: ['url'],
  example: { url: 'ws://127.0.0.1:8080', clients: 200, channels: 20, rate: 500, duration: 30 },
}

/** The arguments, once the schema has checked them. */
export type Options = ValueOf<typeof BENCH.input>

/** Fills in the defaults. @throws {BackendError} `BADREQUEST` */
export function loadOf({
  clients = DEFAULTS.clients,
  channels = Math.min(clients, DEFAULTS.channels),
  rate = DEFAULTS.rate,
  size = DEFAULTS.size,
  duration = DEFAULTS.duration,
}: Options): Load {
  if (channels > clients) throw badArgument('--channels', `must not exceed --clients (${clients})`)
  if (rate * duration > MAX_MESSAGES)
    throw badArgument('--rate', `times --duration must not exceed ${MAX_MESSAGES} messages`)
  return { clients, channels, rate, size, duration }
}
