import {
  NOT_A_POSITION,
  TIME_GAP,
  WRONG_TIME_UNIT,
} from '../../../shared/protocol/position-errors.ts'
import type { Commands } from '../../../web/client/imitation/commands.ts'

/**
 * A command, and all that it causes, as lines of words. `@3` is the position with that number, `#` a subscription count, and `T` a time.
 * The words of a command are separated by spaces. These are not sent:
 *
 * - `backend <channel> <payload> ...` publishes from another connection.
 * - `erase <channel>` erases a history.
 * - `room <channel>` waits until a watched room shows a count and these members.
 */
export type Step = readonly [command: string, ...expected: string[]]

export interface Script {
  readonly name: string
  readonly steps: readonly Step[]
  /** Each command is rejected over server-sent events. */
  readonly needsWebSocket?: true
}

const NO_CHANNEL = '-NOPERM No permissions to access a channel'
const SYNTAX = '-ERR syntax error'
const NO_INTEGER = '-ERR value is not an integer or out of range'
const NO_ID = '-ERR Invalid stream ID specified as stream command argument'
const NO_TTL = '-ERR PX must be an integer from 1 to 86400000 (milliseconds)'
const GAP = '-GAP messages in this range are missing'
const arity = (name: string): string => `-ERR wrong number of arguments for '${name}' command`

const script = (name: string, ...steps: Step[]): Script => ({ name, steps })

/** `log:1` keeps b, c and d, at 2 to 4. */
const FILL: Step = ['backend log:1 a b c d']
const FOLLOWED = 'xsubscribe log:1 #'
const [B, C, D] = ['b @2', 'c @3', 'd @4'].map((rest) => `xmessage log:1 ${rest} nil`) as [
  string,
  string,
  string,
]

/** Follows the filled channel, which then continues live. */
const start = (args: string, ...replay: string[]): Script =>
  script(
    `XSUBSCRIBE ${args}`,
    FILL,
    [`XSUBSCRIBE ${args}`, FOLLOWED, ...replay, 'xposition @4'],
    ['backend log:1 e', `xmessage log:1 e @5 nil${args.includes('WITHTIME') ? ' T nil' : ''}`],
  )

const JOIN: Step = ['SUBSCRIBE room:1', 'subscribe room:1 #']
const WATCH: Step = ['PRESENCE WATCH room:1', 'OK']

/**
 * By the type of the command that they are about. `log:*` keeps three messages with their senders, `room:*` has presence, `news:*` has
 * neither, and `secret:*` is denied.
 */
export const SCRIPTS: Readonly<Record<keyof Commands, readonly [Script, ...Script[]]>> = {
  subscribe: [
    script(
      'delivers any bytes to channels and patterns, once each',
      ['SUBSCRIBE news:1 news:\xff', 'subscribe news:1 #', 'subscribe news:\xff #'],
      ['subscribe news:1', 'subscribe news:1 #'],
      ['backend news:\xff \x00\r\n\xfe', 'message news:\xff \x00\r\n\xfe'],
      ['PSUBSCRIBE news:*', 'psubscribe news:* #'],
      ['backend news:1 a', 'message news:1 a', 'pmessage news:* news:1 a'],
      ['backend news:2 b', 'pmessage news:* news:2 b'],
    ),
    script(
      'subscribes to no name if one is denied',
      ['SUBSCRIBE news:1', 'subscribe news:1 #'],
      ['SUBSCRIBE news:2 secret:1', NO_CHANNEL],
      ['PSUBSCRIBE secret:*', NO_CHANNEL],
      ['backend news:2 a'],
      ['backend news:1 b', 'message news:1 b'],
    ),
    {
      ...script(
        'keeps shard channels apart',
        ['SSUBSCRIBE news:1', 'ssubscribe news:1 #'],
        ['SPUBLISH news:1 a', '1', 'smessage news:1 a'],
        ['SUNSUBSCRIBE', 'sunsubscribe news:1 #'],
        ['SPUBLISH news:1 b', '0'],
      ),
      needsWebSocket: true,
    },
  ],
  follow: [
    start('STREAMS log:1 $'),
    start('STREAMS log:1 0', B, C, D),
    start('STREAMS log:1 +', D),
    start('COUNT 2 STREAMS log:1 +', C, D),
    start('COUNT 0 STREAMS log:1 +'),
    start('STREAMS log:1 @1', B, C, D),
    start('STREAMS log:1 @4'),
    start('STREAMS log:1 @0', 'xgap log:1 @4'),
    start('STREAMS log:1 @5', 'xgap log:1 @4'),
    start('STREAMS log:1 7-2', 'xgap log:1 @4'),
    start('LATEST STREAMS log:1 0', D),
    start('LATEST STREAMS log:1 @0', D),
    start('LATEST STREAMS log:1 @4'),
    start('LATEST STREAMS log:1 7-2', 'xgap log:1 @3', D),
    start('WITHTIME STREAMS log:1 @2', `${C} T nil`, `${D} T nil`),
    start('replace count 5 latest WITHTIME streams log:1 +', `${D} T nil`),
    script(
      'starts each channel at its own id',
      ['backend log:2 a b'],
      ['backend log:1 c d'],
      [
        'XSUBSCRIBE STREAMS log:1 log:2 log:3 @3 @1 $',
        ...[FOLLOWED, 'xsubscribe log:2 #', 'xsubscribe log:3 #'],
        ...['xmessage log:2 b @2 nil', D, 'xposition @4'],
      ],
    ),
    script(
      'merges the replays of its channels by position',
      ['backend log:2 a'],
      ['backend log:3 b'],
      ['backend log:2 c'],
      [
        'XSUBSCRIBE STREAMS log:3 log:2 0 0',
        ...['xsubscribe log:3 #', 'xsubscribe log:2 #'],
        ...['xmessage log:2 a @1 nil', 'xmessage log:3 b @2 nil', 'xmessage log:2 c @3 nil'],
        'xposition @3',
      ],
    ),
    script(
      'reports an erased history as a gap',
      FILL,
      ['erase log:1'],
      ['XSUBSCRIBE STREAMS log:1 @3', FOLLOWED, 'xgap log:1 @4', 'xposition @4'],
      ['XSUBSCRIBE REPLACE LATEST STREAMS log:1 @3', FOLLOWED, 'xgap log:1 @4', 'xposition @4'],
      ['XSUBSCRIBE REPLACE STREAMS log:1 0', FOLLOWED, 'xposition @4'],
    ),
    script(
      'restarts a held channel only with REPLACE',
      FILL,
      ['XSUBSCRIBE WITHTIME STREAMS log:1 $', FOLLOWED, 'xposition @4'],
      ['XSUBSCRIBE STREAMS log:1 0', FOLLOWED],
      ['backend log:1 e', 'xmessage log:1 e @5 nil T nil'],
      [
        'XSUBSCRIBE REPLACE STREAMS log:1 @3',
        FOLLOWED,
        D,
        'xmessage log:1 e @5 nil',
        'xposition @5',
      ],
      ['backend log:1 f', 'xmessage log:1 f @6 nil'],
    ),
    script(
      'replaces LATEST with every message',
      FILL,
      ['XSUBSCRIBE LATEST STREAMS log:1 0', FOLLOWED, D, 'xposition @4'],
      ['XSUBSCRIBE REPLACE STREAMS log:1 0', FOLLOWED, B, C, D, 'xposition @4'],
    ),
    script(
      'follows no channel if one is rejected, and keeps the held ones',
      ['XSUBSCRIBE STREAMS log:1 $', FOLLOWED, 'xposition @0'],
      ['XSUBSCRIBE STREAMS log:2 secret:1 $ $', NO_CHANNEL],
      [
        'XSUBSCRIBE REPLACE WITHTIME STREAMS log:1 news:1 0 0',
        "-NOHISTORY no history rule matches 'news:1'",
      ],
      ['backend log:2 a'],
      ['backend log:1 b', B],
    ),
  ],
  unsubscribe: [
    script(
      'ends the named subscriptions, and confirms any name',
      ['SUBSCRIBE news:1 news:2', 'subscribe news:1 #', 'subscribe news:2 #'],
      ['XSUBSCRIBE STREAMS log:1 log:2 $ $', FOLLOWED, 'xsubscribe log:2 #', 'xposition @0'],
      ['UNSUBSCRIBE news:2 news:9', 'unsubscribe news:2 #', 'unsubscribe news:9 #'],
      ['XUNSUBSCRIBE log:2', 'xunsubscribe log:2 #'],
      ['backend news:2 a'],
      ['backend log:2 a'],
      ['backend news:1 b', 'message news:1 b'],
      ['backend log:1 b', B],
    ),
    script(
      'ends all of one kind without names',
      ['SUBSCRIBE news:1 log:1', 'subscribe news:1 #', 'subscribe log:1 #'],
      ['PSUBSCRIBE news:*', 'psubscribe news:* #'],
      ['XSUBSCRIBE STREAMS log:1 $', FOLLOWED, 'xposition @0'],
      ['UNSUBSCRIBE', 'unsubscribe news:1 #', 'unsubscribe log:1 #'],
      ['backend log:1 a', 'xmessage log:1 a @1 nil'],
      ['XUNSUBSCRIBE', 'xunsubscribe log:1 #'],
      ['backend log:1 b'],
      ['backend news:1 c', 'pmessage news:* news:1 c'],
      ['PUNSUBSCRIBE', 'punsubscribe news:* #'],
    ),
    script(
      'confirms with null if nothing is held',
      ['UNSUBSCRIBE', 'unsubscribe nil #'],
      ['PUNSUBSCRIBE', 'punsubscribe nil #'],
      ['XUNSUBSCRIBE', 'xunsubscribe nil #'],
    ),
  ],
  watch: [
    script(
      'lists or counts the members',
      ['presence watch room:1', 'OK'],
      ['room room:1', '0'],
      JOIN,
      ['room room:1', '1 jwt:ann nil'],
      ['PRESENCE WATCH room:1 COUNT', 'OK'],
      ['room room:1', '1'],
      WATCH,
      ['room room:1', '1 jwt:ann nil'],
    ),
    script(
      'keeps its watches when others are rejected',
      WATCH,
      ['PRESENCE WATCH news:1', "-NOPRESENCE no presence rule matches 'news:1'"],
      ['PRESENCE WATCH secret:1', NO_CHANNEL],
      JOIN,
      ['room room:1', '1 jwt:ann nil'],
    ),
  ],
  unwatch: ['PRESENCE UNWATCH room:1 room:9', 'PRESENCE UNWATCH'].map((command) =>
    script(
      command,
      JOIN,
      WATCH,
      ['room room:1', '1 jwt:ann nil'],
      [command, 'OK'],
      ['PRESENCE SET room:1 a', 'OK'],
      ['PRESENCE WATCH room:2', 'OK'],
      ['SUBSCRIBE room:2', 'subscribe room:2 #'],
      ['room room:2', '1 jwt:ann nil'],
      ['room room:1', '1 jwt:ann nil'],
    ),
  ) as [Script, Script],
  setState: [
    script(
      'sets any bytes, and with NX only the first state',
      JOIN,
      WATCH,
      ['PRESENCE SET room:1 \xff\n NX', 'OK'],
      ['PRESENCE SET room:1 b nx PX 60000', 'nil'],
      ['room room:1', '1 jwt:ann \xff\n'],
      // U+2028, which ends a line for a regular expression.
      ['PRESENCE SET room:1 \n\xe2\x80\xa8event: PX 60000', 'OK'],
      ['room room:1', '1 jwt:ann \n\xe2\x80\xa8event:'],
    ),
    script(
      'clears a state after its PX',
      JOIN,
      WATCH,
      ['PRESENCE SET room:1 a', 'OK'],
      ['room room:1', '1 jwt:ann a'],
      ['PRESENCE SET room:1 b PX 1', 'OK'],
      ['room room:1', '1 jwt:ann nil'],
      ['PRESENCE SET room:1 c NX', 'OK'],
    ),
    script(
      'rejects what the server rejects',
      ['PRESENCE SET room:1 a', '-NOTMEMBER subscribe first'],
      ['PRESENCE SET news:1 a', "-NOPRESENCE no presence rule matches 'news:1'"],
      ['PRESENCE SET secret:1 a', NO_CHANNEL],
      JOIN,
      [`PRESENCE SET room:1 ${'a'.repeat(512)}`, 'OK'],
      [`PRESENCE SET room:1 ${'a'.repeat(513)}`, '-ERR state is larger than 512 bytes'],
    ),
  ],
  range: [
    script(
      'reads between bounds, in both directions',
      FILL,
      ['XRANGE log:1 - +', '@2 payload b @3 payload c @4 payload d'],
      ['XRANGE log:1 (@2 @3', '@3 payload c'],
      ['XRANGE log:1 @0 (@3', '@2 payload b'],
      ['XRANGE log:1 + -', ''],
      ['XRANGE log:1 - + COUNT 0', ''],
      ['XRANGE log:1 - + COUNT -1', ''],
      ['XRANGE log:1 @4 + COUNT 99999', '@4 payload d'],
      ['XRANGE log:2 - +', ''],
      ['XRANGE log:1 1500000000000 9000000000000 COUNT 1', '@2 payload b'],
      ['XRANGE log:1 - 1500000000000', ''],
      ['XRANGE log:1 1500000000 +', `-${WRONG_TIME_UNIT}`],
      ['XRANGE log:1 1500000000000 + STRICT', `-${TIME_GAP}`],
      ['XSUBSCRIBE STREAMS log:1 1500000000000', `-${NOT_A_POSITION}`],
      ['XREVRANGE log:1 + - count 2', '@4 payload d @3 payload c'],
      ['XREVRANGE log:1 (@3 - WITHTIME', '@2 payload b time T'],
    ),
    script(
      'reports missing messages with STRICT',
      FILL,
      ['XRANGE log:1 (@1 + STRICT COUNT 1 WITHTIME', '@2 payload b time T'],
      ['XRANGE log:1 - @2 STRICT', '@2 payload b'],
      ['XRANGE log:1 (@4 + STRICT', ''],
      ['XRANGE log:1 @1 + STRICT', GAP],
      ['XRANGE log:1 (@5 + STRICT', GAP],
      ['XRANGE log:1 (7-2 + STRICT', GAP],
      ['XREVRANGE log:1 + (@0 COUNT 1 STRICT', GAP],
      ['erase log:1'],
      ['XRANGE log:1 (@3 + STRICT', GAP],
      ['XRANGE log:1 - + STRICT', ''],
    ),
    script(
      'rejects a channel without a rule or a grant',
      ['XRANGE news:1 - +', "-NOHISTORY no history rule matches 'news:1'"],
      ['XREVRANGE secret:1 + -', NO_CHANNEL],
    ),
  ],
  position: [
    script(
      'counts the recorded messages of all channels',
      ['XPOSITION', '@0'],
      ['backend log:1 a'],
      ['backend news:1 b'],
      ['backend log:2 c'],
      ['XPOSITION', '@2'],
    ),
  ],
  publish: [
    script(
      'counts the receivers, and records the sender',
      ['PUBLISH news:1 a', '0'],
      ['SUBSCRIBE news:1', 'subscribe news:1 #'],
      ['PUBLISH news:1 \xff\r\n', '1', 'message news:1 \xff\r\n'],
      ['XSUBSCRIBE STREAMS log:1 $', FOLLOWED, 'xposition @0'],
      ['PUBLISH log:1 b', '1', 'xmessage log:1 b @1 jwt:ann'],
      ['XRANGE log:1 - + WITHTIME', '@1 payload b sender jwt:ann time T'],
      ['PUBLISH secret:1 c', NO_CHANNEL],
    ),
    script(
      'delivers an id once, and repeats its first reply',
      ['XPUBLISH 1 news:1 a', '0'],
      ['SUBSCRIBE news:1', 'subscribe news:1 #'],
      ['XPUBLISH 1 news:1 a', '0'],
      ['XPUBLISH 2 news:1 \xff', '1', 'message news:1 \xff'],
      ['XPUBLISH 2 news:1 \xff', '1'],
      ['XPUBLISH 2 news:1 b', '-KEYREUSED'],
      ['XPUBLISH 2 news:2 \xff', '-KEYREUSED'],
      ['XPUBLISH 3 secret:1 c', NO_CHANNEL],
      ['XPUBLISH 3 news:1 c', '1', 'message news:1 c'],
      ['XPUBLISH  news:1 d', '-ERR the id of XPUBLISH must have 1 to 255 bytes, and has 0'],
      ['XPUBLISH news:1 d', arity('xpublish')],
    ),
  ],
  auth: [
    script(
      'keeps subscriptions and state through a new token, and through a rejected one',
      JOIN,
      ['XSUBSCRIBE STREAMS log:1 $', FOLLOWED, 'xposition @0'],
      ['PRESENCE SET room:1 a', 'OK'],
      ['AUTH jwt TOKEN', 'OK'],
      ['AUTH jwt wrong', '-WRONGPASS'],
      ['backend log:1 a', 'xmessage log:1 a @1 nil'],
      ['PRESENCE SET room:1 b NX', 'nil'],
    ),
  ],
  ping: [script('answers or echoes', ['PING', 'PONG'], ['ping a', 'a'])],
  retryWindow: [
    script('reports the window', ['PING respcast-retry', 'respcast-retry', 'retry 300000']),
  ],
  other: [
    {
      ...script(
        'passes on or answers what the client library calls',
        ['TOKEN WHY SUBSCRIBE news:1', 'ok'],
        ['TOKEN WHY SUBSCRIBE secret:1', 'channel'],
        ['PRESENCE COUNT room:1 room:2', '0 0'],
      ),
      needsWebSocket: true,
    },
  ],
  invalid: [
    script(
      'rejects a wrong number of arguments',
      ['SUBSCRIBE', arity('subscribe')],
      ['XSUBSCRIBE STREAMS log:1', arity('xsubscribe')],
      ['PRESENCE WATCH', arity('presence|watch')],
      ['PRESENCE SET room:1', arity('presence|set')],
      ['XRANGE log:1 -', arity('xrange')],
      ['XPOSITION now', arity('xposition')],
      ['PUBLISH news:1', arity('publish')],
      ['AUTH', arity('auth')],
      ['PING a b', arity('ping')],
    ),
    script(
      'rejects malformed options, and keeps the connection',
      ['XSUBSCRIBE STREAMS log:1 soon', NO_ID],
      ['XSUBSCRIBE LATEST log:1 $', SYNTAX],
      ['XSUBSCRIBE STRICT STREAMS log:1 $', SYNTAX],
      ['XSUBSCRIBE COUNT -1 STREAMS log:1 +', NO_INTEGER],
      [
        'XSUBSCRIBE STREAMS log:1 log:2 $',
        "-ERR Unbalanced 'xsubscribe' list of streams: for each channel an ID or '$' must be specified.",
      ],
      ['XRANGE log:1 soon +', NO_ID],
      ['XRANGE log:1 - + LATEST', SYNTAX],
      ['XRANGE log:1 - + COUNT', SYNTAX],
      ['XRANGE log:1 - + COUNT 01', NO_INTEGER],
      ['PRESENCE WATCH room:1 ALL', SYNTAX],
      ['PRESENCE SET room:1 a XX', SYNTAX],
      ['PRESENCE SET room:1 a PX', SYNTAX],
      ['PRESENCE SET room:1 a PX 0', NO_TTL],
      ['PRESENCE SET room:1 a PX 1.5', NO_TTL],
      ['PRESENCE SET room:1 a PX 86400001', NO_TTL],
      ['PING', 'PONG'],
    ),
  ],
}
