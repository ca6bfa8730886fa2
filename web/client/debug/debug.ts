import { utf8Text } from '../../../shared/base/bytes.ts'
import { errorPrefix } from '../../../shared/protocol/error-prefix.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, isTagged } from '../../../shared/protocol/resp/types.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { offeredCommands } from '../../../shared/protocol/subprotocol.ts'
import { NO_HISTORY, TRY } from '../../../shared/protocol/try.ts'
import type { Emitter } from '../emitter.ts'
import type { Trace } from '../environment.ts'
import { textOf } from '../subscription/pushes.ts'
import type { ConnectionState } from '../types.ts'

/** Longest part of a name that is logged. */
const MAX_NAME_BYTES = 200

/**
 * Logs the states and the traffic of a client, a line each.
 *
 * Logs end up in bug reports, so only names of channels, ids of messages and notices of the server are spelled out. Anything else may be a
 * credential or a payload, and is logged by its size.
 *
 * @param output True: the console.
 */
export function debug(
  output: true | ((line: string) => void),
  events: Emitter,
  connection: { readonly state: ConnectionState },
): Trace {
  const log = (line: string): void => {
    if (output === true) console.info('[respcast]', line)
    else events.guard(() => output(line))
  }
  const observe: Emitter['on'] = (name, listener) => events.on(name, listener, true)
  log(describeState(connection.state))
  observe('state', (state) => log(describeState(state)))
  observe('gap', ({ spanMs }) => log(`gap of ${spanMs} ms`))
  observe('paused', ({ kind, nameBytes, code }) =>
    log(`paused ${kind} ${shown(nameBytes)}: ${code}`),
  )
  observe('denied', ({ kind, nameBytes, code }) =>
    log(`denied ${kind} ${shown(nameBytes)}: ${code}`),
  )

  return (openSocket) => (url, protocols, listener) => {
    const sent = tap((command) => log(`> ${describeCommand(command)}`))
    const received = tap((value) => log(`< ${describeAnswer(value)}`))
    log(`open ${url.replaceAll(/[^/]*@|[?#].*/g, '')}`)
    sent(offeredCommands(protocols) ?? new Uint8Array())
    const socket = openSocket(url, protocols, {
      ...listener,
      received(bytes) {
        received(bytes)
        listener.received(bytes)
      },
    })
    return {
      send(bytes, maxFrameBytes) {
        socket.send(bytes, maxFrameBytes)
        sent(bytes)
      },
      close: (code, reason) => socket.close(code, reason),
    }
  }
}

/** Returns a function that takes chunks of a stream and hands on its values. */
function tap(take: (value: RespValue) => void): (bytes: Uint8Array) => void {
  const reader = new RespReader()
  return (bytes) => {
    reader.push(bytes)
    try {
      for (let value = reader.next(); value !== undefined; value = reader.next()) take(value)
    } catch {
      // The link reads the same bytes and reports the protocol error.
    }
  }
}

function describeState(state: ConnectionState): string {
  const wait = 'retryInMs' in state ? ` ${state.retryInMs} ms` : ''
  if (!('cause' in state)) return state.status
  const { code, name, text } = state.cause
  return `${state.status}${wait}: ${[code, name, text].filter(Boolean).join(' ')}`
}

function describeCommand(command: RespValue): string {
  // The client sends arrays only.
  const [first = null, ...args] = command as readonly RespValue[]
  const name = textOf(first).toUpperCase()
  if (name === TRY || name === NO_HISTORY) return `${name} ${describeCommand(args)}`
  if (/^[PSX]?(UN)?SUBSCRIBE$/.test(name)) return lineOf(name, args, args.length)
  if (/^S?PUBLISH$/.test(name)) return lineOf(name, args, 1)
  if (/^X(PUBLISH|CHECK)$/.test(name)) return lineOf(name, args, args.length === 5 ? 4 : 2)
  // Even the length of a password tells something.
  return args.length > 0 ? `${name} ...` : name
}

function describeAnswer(value: RespValue): string {
  // The text of an error may quote arguments.
  if (isError(value)) return `error ${errorPrefix(value.message)}`
  if (!isPush(value)) return summary(value)
  const [first = null, ...items] = value.items
  const kind = textOf(first)
  // Its payload is not the last item.
  if (kind === 'xmessage') return lineOf(kind, items, 1)
  return lineOf(kind, items, kind.endsWith('message') ? items.length - 1 : items.length)
}

function lineOf(word: string, items: readonly RespValue[], shownCount: number): string {
  return [word, ...items.map((item, at) => (at < shownCount ? shown(item) : summary(item)))].join(
    ' ',
  )
}

function shown(value: RespValue): string {
  return value instanceof Uint8Array
    ? JSON.stringify(utf8Text(value.subarray(0, MAX_NAME_BYTES)))
    : summary(value)
}

function summary(value: RespValue): string {
  if (value === null || typeof value !== 'object') return String(value)
  if (isTagged(value)) return `(${value.type})`
  return `(${value.length} ${value instanceof Uint8Array ? 'bytes' : 'items'})`
}
