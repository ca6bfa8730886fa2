import { utf8Text } from '../../shared/base/bytes.ts'
import { RespcastError } from './errors.ts'

/** Commands that would change the state of the connection. */
const RESERVED =
  /^(AUTH|HELLO|RESET|QUIT|MULTI|EXEC|DISCARD|MONITOR|[PSX]?(UN)?SUBSCRIBE|PRESENCE (UN)?WATCH)$/i

/** @throws {RespcastError} `ERR_COMMAND` for a command that `call` must not send. */
export function checkCall(command: string, args: readonly unknown[]): void {
  const name =
    /^PRESENCE$/i.test(command) && typeof args[0] === 'string' ? `${command} ${args[0]}` : command
  if (RESERVED.test(name))
    throw new RespcastError('ERR_COMMAND', `${name} cannot be sent with call()`)
  // Every later command would wait behind it: the heartbeat, token refreshes, and those of other tabs.
  if (/^XREAD$/i.test(command) && blocks(args)) {
    const text = 'XREAD BLOCK would stall the connection: use subscribe(channel, { from })'
    throw new RespcastError('ERR_COMMAND', text)
  }
}

/** After `STREAMS`, `BLOCK` is the name of a channel. */
function blocks(args: readonly unknown[]): boolean {
  const words = args.map((arg) => (arg instanceof Uint8Array ? utf8Text(arg) : String(arg)))
  return words.find((word) => /^(BLOCK|STREAMS)$/i.test(word))?.toUpperCase() === 'BLOCK'
}
