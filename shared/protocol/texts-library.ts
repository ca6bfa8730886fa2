// The texts that the backend library and the command line read in answers of released servers, which send no field for them.
//
// A `line` is an error reply without its `-`.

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

/** The close text of a connection that is evicted before its login. */
export const TOO_MANY_UNAUTHENTICATED = 'too many unauthenticated connections'

/** Recognizes Redis' protocol error for a command that is too large before the login. */
export function isTooLargeBeforeLogin(line: string): boolean {
  return /^ERR Protocol error: unauthenticated (multi)?bulk length/.test(line)
}

// Access

/** Redis' reply, which names neither the channel nor the user. */
export const CHANNEL_DENIED = 'NOPERM No permissions to access a channel'

/** Recognizes {@link CHANNEL_DENIED}, which a cause or advice may follow. */
export function isChannelDenied(line: string): boolean {
  return line.startsWith(CHANNEL_DENIED)
}

/** Recognizes the denial of a command, in the words of any version of Redis. */
export function isCommandDenied(line: string): boolean {
  return /^NOPERM .* has no permissions to run /.test(line)
}

// Gateways

/** Recognizes the reply of a gateway that has fenced itself. */
export function isCutOff(line: string): boolean {
  return line.startsWith('TRYAGAIN this gateway is disconnected from the upstream')
}

/** Picks the health problems of the upstream, history and presence for 0.4.0, which does not list them apart. */
export function isUpstreamProblem(text: string): boolean {
  return /upstream|^history|^presence/.test(text)
}
