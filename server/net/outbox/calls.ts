// Decides what a stored call is. One with an invalid value can never succeed, so it is set aside. One that a newer server may understand,
// or that may be meant to remove a reader, holds the outbox.

import { recheck, recheckChannel, signOut } from '../../../shared/operations/access-tasks.ts'
import { hasStarSegment, onlyLiteralError } from '../../../shared/operations/channel-target.ts'
import { BackendError, badArgument, fieldsOfLine } from '../../../shared/operations/error.ts'
import { isFields } from '../../../shared/operations/normalize.ts'
import {
  callTooLarge,
  checkNames,
  checkRevocation,
  messagesIn,
  normalizedInput,
  OUTBOX_OPERATIONS,
  type RevocationName,
} from '../../../shared/operations/outbox.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'
import type { Broker } from '../../fleet/broker/broker.ts'
import { payloadOf } from '../../core/delivery/segment.ts'
import type { Presence } from '../../presence/presence.ts'
import type { Message } from '../../core/pubsub/registry.ts'
import type { TokenSessions } from '../../access/token/session/sessions.ts'
import type { OrderWords } from './cutoffs.ts'
import { Hold } from './problem.ts'
import type { Row } from './tables.ts'

type Fields = Record<string, unknown>

const COMMANDS = { recheck, recheckChannel, signOut }

/** The parts of the server that know which names are valid. */
export interface CallsHost {
  readonly broker: Pick<Broker, 'reservedError'>
  readonly presence: Pick<Presence, 'events'>
  readonly tokens: Pick<TokenSessions, 'revocation'>
}

/** A valid revocation, without its cutoff. */
export interface Revocation {
  readonly name: RevocationName
  readonly input: Fields
}

/** What a row asks for. */
export interface Call {
  readonly row: Row
  readonly messages?: readonly Message[]
  readonly revocation?: Revocation
  /** Why it is set aside, after its revocation if it has one. */
  readonly error?: string | undefined
}

/** @returns A hold for a call that this server must not pass. */
export function readCall(host: CallsHost, row: Row): Call | Hold {
  try {
    const { operation, ...given } = fieldsIn(row)
    const name = OUTBOX_OPERATIONS.find((each) => each === operation)
    if (name === undefined) {
      const expected = OUTBOX_OPERATIONS.join(', ')
      const shown = JSON.stringify(operation).slice(0, 100)
      return holdAt(row, `${shown} is not an operation; expected ${expected}`)
    }
    const input = normalizedInput(name, given)
    const unknown = errorOf(() => checkNames(name, input))
    if (unknown) return holdAt(row, unknown.message)
    if (name === 'publish') return { row, messages: messagesOf(host, input) }
    return readRevocation(host, row, name, input)
  } catch (error) {
    if (!(error instanceof BackendError)) throw error
    return { row, error: error.message }
  }
}

function fieldsIn({ call }: Row): Fields {
  if (call === null) throw callTooLarge()
  let fields: unknown
  try {
    fields = JSON.parse(call)
  } catch {
    throw badArgument('the call', 'is not valid JSON')
  }
  if (!isFields(fields)) throw badArgument('the call', 'must be a JSON object')
  if (!fields['operation']) throw badArgument('operation', 'is required')
  return fields
}

function messagesOf({ broker, presence }: CallsHost, input: Fields): Message[] {
  return messagesIn(input).map(({ channel, content }) => {
    const key = toByteString(channel)
    const reserved = broker.reservedError('channel', key) ?? presence.events.publishError(key)
    if (reserved !== undefined) throw new BackendError(fieldsOfLine(reserved))
    return { space: 'channel', key, payload: payloadOf(Buffer.from(content)) }
  })
}

/** Users may choose the texts in a revocation. So none of them can hold the outbox, or keep a reader from being removed. */
function readRevocation(
  host: CallsHost,
  row: Row,
  name: RevocationName,
  input: Fields,
): Call | Hold {
  const { reason: _reason, message: _message, ...bare } = input
  const target = input['user'] ?? input['channel'] ?? ''
  const fatal = errorOf(() => check(host, name, bare))
  if (fatal && (typeof target !== 'string' || fatal.argument === 'pattern'))
    return holdAt(row, fatal.message)
  // No token has such a name.
  if (fatal) throw fatal
  const ofNotes = errorOf(() => check(host, name, input))
  const isUnstated = name === 'recheckChannel' && input['pattern'] === undefined
  const ofName =
    isUnstated && hasStarSegment(target as string) && onlyLiteralError(target as string)
  const valid = { ...(ofNotes ? bare : input), ...(isUnstated && { pattern: false }) }
  return { row, revocation: { name, input: valid }, error: (ofName || ofNotes)?.message }
}

/** @throws {BackendError} If the operation or its command would reject a value. */
function check({ tokens }: CallsHost, name: RevocationName, input: Fields): void {
  checkRevocation(name, input)
  const read = tokens.revocation.read(orderOf({ name, input }))
  if ('error' in read) throw new BackendError(fieldsOfLine(read.error))
}

/** The command that finds a revocation's cutoff. */
export function orderOf({ name, input }: Revocation): OrderWords {
  const target = String(input['user'] ?? input['channel'])
  const [, , ...words] = COMMANDS[name](target, { ...input, beforeMs: 'now', live: true })
  return words.map(toByteString)
}

function errorOf(validate: () => void): BackendError | undefined {
  try {
    validate()
    return undefined
  } catch (error) {
    if (error instanceof BackendError) return error
    throw error
  }
}

function holdAt({ id }: Row, cause: string): Hold {
  const remedy = `If a newer release wrote it, upgrade this server. Otherwise correct or delete the row with id ${id} in respcast.outbox.`
  return new Hold(`call ${id} is not understood: ${cause}`, remedy, id)
}
