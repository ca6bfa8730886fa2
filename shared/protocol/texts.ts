// The texts that are part of the protocol, and the code that reads them. Clients, libraries, command lines, consoles and gateways match
// them, also those of the previous release during a deploy. Every other text may change: decide by a code or a field, and add nothing
// here that can have one.
//
// A `line` is an error reply without its `-`.

// Publishing

/** The answer to a publish that was certainly not published, and may be sent again. */
export const NOT_PUBLISHED = 'TRYAGAIN not published'

/** The answer to a publish whose connection to the upstream ended before its reply. */
export const MAYBE_PUBLISHED = 'TRYAGAIN unknown whether published'

/** The reply to a command that has thrown. */
export const INTERNAL_ERROR = 'ERR internal error'

/** The text of the reply that the SSE fallback makes of a proxy's response. */
export function proxyResponse(status: number): string {
  return `HTTP ${status}`
}

/** Recognizes {@link NOT_PUBLISHED}, which advice may follow. */
export function isNotPublished(line: string): boolean {
  return line.startsWith(NOT_PUBLISHED)
}

/** Reports whether a message may have been published despite an error reply. A proxy has held it back only if it blames the request. */
export function isUnknownOutcome(line: string): boolean {
  return /^(TRYAGAIN|ERR) (unknown whether|internal|HTTP [^4])/.test(line)
}

// Operations

/** The message of an invalid argument. @param problem Continues a sentence that begins with the argument's name. */
export function argumentText(argument: string, problem: string): string {
  return `${argument} ${problem}`
}

/** Reads the problem of {@link argumentText}. */
export function problemIn(message: string, argument: string): string {
  return message.slice(argument.length + 1)
}

/** The message of a failed batch, with the index of its first failed message. */
export function withBatchIndex(at: number, cause: string): string {
  return `messages[${at}]: ${cause}`
}

/** Undoes {@link withBatchIndex}, also after the words of an unknown outcome. */
export function withoutBatchIndex(message: string): string {
  return message.replace(/messages\[\d+]: /, '')
}

// Limits

/** The reply and the close text of `ws-max-connections-per-user`. */
export const TOO_MANY_CONNECTIONS = 'ERR too many connections of this user'

/** The same for a guest beyond `ws-max-connections-per-ip`. */
export const TOO_MANY_GUESTS = 'ERR too many guests from this address'

/** The reply to an address that opens RESP connections too fast. */
export const TOO_MANY_NEW_CONNECTIONS = 'ERR too many new connections from this address'

/** Redis' reply to a client beyond `maxclients`. */
export const MAX_CLIENTS = 'ERR max number of clients reached'

/** The close text of a connection that is evicted before its login. */
export const TOO_MANY_UNAUTHENTICATED = 'too many unauthenticated connections'

/** Redis' protocol error for a command that is too large before the login. */
export function tooLargeBeforeLogin(part: 'multibulk' | 'bulk'): string {
  return `unauthenticated ${part} length`
}

/** Recognizes Redis' protocol error for a command that is too large before the login. */
export function isTooLargeBeforeLogin(line: string): boolean {
  return /^ERR Protocol error: unauthenticated (multi)?bulk length/.test(line)
}

/** Recognizes the replies of connection limits, which have no code of their own. */
export function isConnectionLimit(line: string): boolean {
  return /^ERR (too many (new )?connections|max number of clients)\b/.test(line)
}

/** The reply to a client that would exceed a limit on channels or patterns. */
export function tooManyNames(
  most: number,
  kind: 'subscriptions' | 'patterns' | 'names in one command',
): `ERR ${string}` {
  return `ERR at most ${most} ${kind} are allowed on this connection`
}

/** Recognizes {@link tooManyNames}. */
export function isTooManyNames(line: string): boolean {
  return /^ERR at most \d+ .* on this connection$/.test(line)
}

// Access

/** Redis' reply, which names neither the channel nor the user. */
export const CHANNEL_DENIED = 'NOPERM No permissions to access a channel'

/** Recognizes {@link CHANNEL_DENIED}, which a cause or advice may follow. */
export function isChannelDenied(line: string): boolean {
  return line.startsWith(CHANNEL_DENIED)
}

/** Redis' reply to a command that a user may not run. */
export function commandDenied(user: string, command: string): `NOPERM ${string}` {
  return `NOPERM User ${user} has no permissions to run the '${command}' command`
}

/** Recognizes the denial of a command, in the words of any version of Redis. */
export function isCommandDenied(line: string): boolean {
  return /^NOPERM .* has no permissions to run /.test(line)
}

/** Reads the user of {@link commandDenied}. */
export function deniedUserIn(line: string): string | undefined {
  return /^NOPERM User (\S+) has no permissions to run the '\S+' command$/.exec(line)?.[1]
}

/** Extends a denial with the text of a revocation, or a {@link roleHint}. */
export function withDenialCause<Line extends string>(
  line: Line,
  cause: string,
): `${Line}: ${string}` {
  return `${line}: ${cause}`
}

/** A cause that is for the developer. Pages do not show it. */
export function roleHint(problem: string): string {
  return `the token has ${problem}`
}

/** Reads the text of a revocation from {@link withDenialCause}. */
export function revocationTextIn(line: string): string | undefined {
  return /^NOPERM No permissions [^:]*: (?!the token has )(.+)$/s.exec(line)?.[1]
}

/** The reply to the login of a revoked token. */
export const TOKEN_REVOKED = 'WRONGPASS token revoked'

/** The texts that clients get for a loss of access if no moderator gave a message. The bindings replace them with a sentence. */
export const REVOCATION_TEXTS = {
  channel: 'channel revoked',
  token: 'token revoked',
  permissions: 'permissions changed',
  user: 'the user was deleted',
  key: 'token signing key removed',
  issuer: 'token issuer changed',
} as const

/** Reports whether the text of a revocation is a moderator's own. */
export function isModeratorsText(text: string): boolean {
  return !Object.values<string>(REVOCATION_TEXTS).includes(text)
}

/** The reasons that, with an empty author, mark a stored revocation as a summary. Gateways reject a record with a further field. */
export const SUMMARY_REASONS = {
  repeats: 'earlier calls, merged',
  widened: 'earlier sign-outs and removals, merged at the limit',
} as const

/** Reads the mark of a summary. Undefined for an ordinary revocation. */
export function summaryKindOf(record: {
  readonly by: string
  readonly reason: string
}): keyof typeof SUMMARY_REASONS | undefined {
  if (record.by !== '') return undefined
  if (record.reason === SUMMARY_REASONS.repeats) return 'repeats'
  return record.reason === SUMMARY_REASONS.widened ? 'widened' : undefined
}

// History

/** The reply of XREAD if a channel has lost messages. A NUL would end the line before the position. */
export function gapLine(channel: string, position: string): `GAP ${string}` {
  return `GAP ${channel.replaceAll('\0', ' ')} ${position}`
}

/** Reads {@link gapLine}. The channel has spaces in place of NUL, CR and LF. */
export function parseGap(line: string): { channel: string; position: string } | undefined {
  const [, channel, position = ''] = /^GAP (.*) (\S+)$/s.exec(line) ?? []
  return channel === undefined ? undefined : { channel, position }
}

// Gateways

/** The `failure` of a call to a gateway that is fenced or gone, and so serves no session. */
export const LEASE_EXPIRED = 'its lease has expired'

/** The reply of a gateway that has fenced itself. */
export function cutOff(rejected: 'logins' | 'requests'): `TRYAGAIN ${string}` {
  return `TRYAGAIN this gateway is disconnected from the upstream and rejects ${rejected} until revocations are synced`
}

/** Recognizes the reply of a gateway that has fenced itself. */
export function isCutOff(line: string): boolean {
  return line.startsWith('TRYAGAIN this gateway is disconnected from the upstream')
}

/** The reply to a committed revocation that some gateways have not confirmed or stored. */
export function notReplicated(isDurable: boolean, shortfall: string): `NOREPLICAS ${string}` {
  return `NOREPLICAS ${isDurable ? 'durable' : 'not durable'}, ${shortfall}`
}

/** Redis' reply to CLIENT KILL with an unknown address. */
export const NO_SUCH_CLIENT = 'ERR No such client'

/** The reply to a command about a connection that this gateway does not have. */
export const NO_SUCH_CLIENT_ID = 'ERR No such client ID'

/** Recognizes {@link NO_SUCH_CLIENT} and {@link NO_SUCH_CLIENT_ID}. */
export function isNoSuchClient(line: string): boolean {
  return line.startsWith(NO_SUCH_CLIENT)
}

// Unknown commands and options

/** Redis' reply to an unknown option. */
export const SYNTAX_ERROR = 'ERR syntax error'

/** The start of Redis' reply to an unknown command, after `ERR`. */
export function unknownCommandText(name: string): string {
  return `unknown command '${name}'`
}

/** Recognizes {@link unknownCommandText}, as from an upstream that gets a command of Respcast. Redis before 7.0 quotes with backticks. */
export function isUnknownCommand(line: string, name: string): boolean {
  return /^ERR unknown command .(\w+)/i.exec(line)?.[1]?.toUpperCase() === name
}
