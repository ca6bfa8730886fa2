import { utf8Text } from '../../../shared/base/bytes.ts'
import type { Answer } from './answers.ts'
import { parseHex } from './format.ts'
import { tableOf, textOf } from './reply.ts'

/** One client of RESPCAST CLIENTS or CLIENT LIST. Texts are for display; missing fields are empty. */
export interface ConnectionRow {
  readonly id: string
  /** Name of the gateway; empty on a standalone server. */
  readonly gateway: string
  readonly address: string
  readonly name: string
  readonly user: string
  readonly ageSeconds: number
  readonly idleSeconds: number
  /** Bytes of the output queue. */
  readonly queuedBytes: number
  readonly subscriptions: number
  readonly command: string
  /** Origin of the page that opened a WebSocket. */
  readonly origin: string
  /** `websocket`, `tcp`, `unix`; empty if the server does not say. */
  readonly transport: string
  /** Roles that its token names. */
  readonly roles: readonly string[]
  /** Milliseconds since 1970; undefined where no token logged in. */
  readonly tokenEndsAtMs: number | undefined
}

/** Reads the gateways' replies to RESPCAST CLIENTS. */
export function readClients(answers: readonly Answer[]): readonly ConnectionRow[] {
  return answers.flatMap(({ gateway, reply }) =>
    tableOf(reply).map((cell) => rowOf((name) => textOf(cell(name)), gateway.name)),
  )
}

/** Reads one line of CLIENT LIST. */
export function parseClient(line: string, gateway = ''): ConnectionRow {
  const fields = clientFields(line)
  return rowOf((name) => fields.get(name) ?? '', gateway)
}

function rowOf(text: (name: string) => string, gateway: string): ConnectionRow {
  const number = (name: string): number => Number(text(name))
  const tokenEnd = number('jwt-exp')
  return {
    id: text('id'),
    gateway,
    address: text('addr'),
    name: text('name'),
    user: text('user'),
    ageSeconds: number('age'),
    idleSeconds: number('idle'),
    queuedBytes: number('omem') + number('obl'),
    subscriptions:
      number('subs') +
      number('sub') +
      number('psub') +
      number('ssub') +
      number('xsub') +
      number('pwatch'),
    command: text('cmd'),
    origin: text('origin'),
    transport: text('transport'),
    roles: text('jwt-roles')
      .split(' ')
      .filter((role) => role !== ''),
    tokenEndsAtMs: tokenEnd > 0 ? tokenEnd * 1000 : undefined,
  }
}

/** All fields of a line of CLIENT LIST, in order; escapes (`\xNN`) are undone. */
export function clientFields(line: string): ReadonlyMap<string, string> {
  const fields = new Map<string, string>()
  for (const part of line.split(' ')) {
    const equals = part.indexOf('=')
    if (equals > 0) fields.set(part.slice(0, equals), unescapeField(part.slice(equals + 1)))
  }
  return fields
}

function unescapeField(value: string): string {
  if (!value.includes('\\')) return value
  return value.replaceAll(/(?:\\x[0-9a-f]{2})+/g, (escapes) =>
    utf8Text(parseHex(escapes.replaceAll('\\x', '')) ?? new Uint8Array()),
  )
}
