/** One guard, and the edit of the source that removes it. */
export interface GuardMutant {
  readonly name: string
  readonly file: string
  readonly search: string
  readonly replace: string
}

const DISPATCH = 'server/commands/command/dispatch.ts'
const NAMES = 'server/commands/command/guards/names.ts'
const RATES = 'server/access/client/rates.ts'
const REQUESTED = 'server/core/delivery/requested-output.ts'
const ROUTES = 'server/net/http/client-routes/client-routes.ts'
const UNSENT = 'server/net/http/client-routes/unsent.ts'
const SUBSCRIPTIONS = 'server/commands/command/guards/subscriptions.ts'
const TABLE = 'server/commands/command/table.ts'

const EDITS: readonly (readonly [name: string, file: string, search: string, replace: string])[] = [
  ['name length', NAMES, 'name.length > maxBytes', 'false'],
  ['reserved names', NAMES, 'return reserved ?? ', 'return '],
  ['number of subscriptions', NAMES, 'channels.holds && !limits.unlimited', 'false'],
  ['authorization', DISPATCH, 'if (denied !== undefined) return denied', ''],
  ['authorization after a wait', DISPATCH, 'const error = command.reads', 'const error = false'],
  [
    'checks after a hold',
    DISPATCH,
    'this.#dispatch(client, command, own)',
    'this.#run(client, command, own)',
  ],
  [
    'publish hook',
    DISPATCH,
    'command.publishes ? hookOf(this.#context, request) : undefined',
    'undefined',
  ],
  ['publish hook in MULTI', DISPATCH, '? hookErrorInMulti(this.#context, request)', '? undefined'],
  ['command rate', RATES, 'this.#commands.take(limits.commandsPerSecond, nowMs)', ''],
  ['publish rate', RATES, "command?.channels?.kind === 'publish'", 'false'],
  ['subscription rate', RATES, 'command?.channels?.holds === undefined', 'true'],
  ['upstream subscriptions of reads', SUBSCRIPTIONS, 'history.wouldSubscribe(name)', 'false'],
  ['upstream subscriptions over HTTP', SUBSCRIPTIONS, '!client.isWebSocket', 'false'],
  [
    'throttle after a wait',
    'server/net/transport/connection.ts',
    '() => {\n        if (!this.#throttle())',
    '() => {',
  ],
  ['HTTP rate per address', ROUTES, 'this.#rates[kind]?.countAddress(ip)', 'undefined'],
  ['HTTP rate per user', ROUTES, 'if (tooFast) return tooFast', ''],
  ['API: web pages', ROUTES, 'if (fromPage) return fromPage', ''],
  [
    'API: tokens',
    'server/net/http/access/authenticate.ts',
    "client.origin.transport !== 'api'",
    'true',
  ],
  ['API: users', 'server/access/auth/login.ts', 'allowed.includes(name)', 'true'],
  [
    'API: separate logins',
    'server/net/http/client-routes/logins.ts',
    "(client.origin.transport === 'api') !== (kind === 'operation')",
    'false',
  ],
  ['reply rate', REQUESTED, 'if (waitMs === 0) return undefined', 'return undefined'],
  [
    'reply rate after a load',
    'server/commands/command/history/when-loaded.ts',
    'client.output.requested?.whenEarned()',
    'undefined',
  ],
  ['rate of replays', 'server/history/follower.ts', 'rate?.charge(step.bytes)', ''],
  ['rate of snapshots', 'server/presence/room.ts', 'requested?.charge(', 'void ('],
  ['pacing', REQUESTED, 'this.exemptBytes <= MAX_UNSENT_BYTES', 'true'],
  [
    'exemption of paced replies',
    'server/core/delivery/output.ts',
    '(this.requested?.exemptBytes ?? 0)',
    '0',
  ],
  [
    'output limit of tokens over RESP',
    'server/access/client/output-limits.ts',
    'isUnbounded && identity.token',
    'false',
  ],
  ['one response per connection', ROUTES, "kind === 'read' && reply.raw.socket === null", 'false'],
  ['unsent responses per user', UNSENT, 'account.bytes >= most', 'false'],
  ['unsent responses in total', UNSENT, 'this.#sendingBytes <= most', 'true'],
  [
    'redaction',
    TABLE,
    "typeof secret === 'number' ? index >= secret : secret?.(request, index)",
    'false',
  ],
  ['redaction in wrappers', TABLE, 'if (inner === undefined) return false', 'return false'],
  [
    'description of channels',
    'server/commands/command/presence/presence.ts',
    ', channels: { ...ONE_ROOM, last: -1 }',
    '',
  ],
  [
    'description of a reply size',
    'server/commands/command/history/history.ts',
    '...LISTING, channels: ONE_CHANNEL }',
    '...PLAIN, channels: ONE_CHANNEL }',
  ],
]

export const GUARD_MUTANTS: readonly GuardMutant[] = EDITS.map(([name, file, search, replace]) => ({
  name,
  file,
  search,
  replace,
}))
