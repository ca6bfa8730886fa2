// A call in the outbox is the JSON of the backend API, with the operation's name in the field `operation`. Applications store it, so this
// is a stored format.

import { checkFields } from './check.ts'
import { badArgument, type BackendError } from './error.ts'
import { isFields, normalized } from './normalize.ts'
import { checkedContent, type Content } from './publish.ts'
import type { JsonSchema } from './schema.ts'
import { operationOf, type InputOf } from './table.ts'

type Fields = Record<string, unknown>

/** The revocations that are safe to repeat. */
export const OUTBOX_REVOCATIONS = ['recheck', 'recheckChannel', 'signOut'] as const

/** One of {@link OUTBOX_REVOCATIONS}. */
export type RevocationName = (typeof OUTBOX_REVOCATIONS)[number]

/** The operations that a call can name. */
export const OUTBOX_OPERATIONS = ['publish', ...OUTBOX_REVOCATIONS] as const

/** One of {@link OUTBOX_OPERATIONS}. */
export type OutboxOperation = (typeof OUTBOX_OPERATIONS)[number]

/** The relay chooses these. A cutoff from before the commit would miss the tokens that are minted until then. */
const RELAYS_OWN = ['id', 'beforeMs', 'live', 'dryRun'] as const

/** The arguments of a revocation in the outbox. */
export type RevocationInput<Name extends RevocationName> = Omit<
  InputOf<Name>,
  (typeof RELAYS_OWN)[number]
>

/** The longest call. No upstream can be configured to reject a smaller message. */
export const MAX_CALL_BYTES = 1_000_000

/** The error of a call that exceeds {@link MAX_CALL_BYTES}. */
export function callTooLarge(): BackendError {
  return badArgument('the call', `must be at most ${MAX_CALL_BYTES} bytes as JSON`)
}

/** Converts arguments as every other entrance does. */
export function normalizedInput(name: OutboxOperation, given: Fields): Fields {
  return normalized(operationOf(name).input, given) as Fields
}

/** @throws {BackendError} For an argument that the outbox does not have, whatever its value. */
export function checkNames(name: OutboxOperation, input: Fields): void {
  checkNamesIn(operationOf(name).input, input, '')
}

function checkNamesIn({ properties = {} }: JsonSchema, fields: Fields, path: string): void {
  const isKnown = (name: string): boolean =>
    Object.hasOwn(properties, name) && !(RELAYS_OWN as readonly string[]).includes(name)
  for (const [name, value] of Object.entries(fields)) {
    if (!isKnown(name)) {
      const expected = Object.keys(properties).filter(isKnown).join(', ')
      throw badArgument(path + name.slice(0, 100), `is not an argument; expected ${expected}`)
    }
    const items = properties[name]?.items
    if (!items || !Array.isArray(value)) continue
    for (const [at, item] of value.entries())
      if (isFields(item)) checkNamesIn(items, item, `${name}[${at}].`)
  }
}

/** Validates a `publish`. @returns Its messages. @throws {BackendError} */
export function messagesIn({ messages, ...single }: Fields): Content[] {
  if (messages === undefined) return [checkedContent(single, '')]
  if (!Array.isArray(messages)) throw badArgument('messages', 'must be an array')
  const [other] = Object.keys(single)
  if (other !== undefined) throw badArgument(other, 'cannot be combined with messages')
  return messages.map((message: unknown, at) => checkedContent(message, `messages[${at}].`))
}

/** Validates the values of a revocation. @throws {BackendError} */
export function checkRevocation(name: RevocationName, input: Fields): void {
  checkFields(operationOf(name).input, input)
}
