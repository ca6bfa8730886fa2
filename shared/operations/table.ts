import {
  ban,
  closeChannel,
  mute,
  openChannel,
  recheck,
  recheckChannel,
  removeMember,
  signOut,
  unban,
  unmute,
} from './access.ts'
import { deleteMessage, eraseHistory } from './erasing.ts'
import { explain } from './explain.ts'
import { channels, members } from './listing.ts'
import type { Operation } from './operation.ts'
import { publish } from './publish.ts'
import { history, position, read } from './reading.ts'
import { audit, revocations, undo } from './revocations.ts'
import type { ValueOf } from './schema.ts'

/** The backend API. The HTTP routes, OpenAPI, the methods, the command line and the reference page are derived from it. */
export const OPERATIONS = {
  publish,
  position,
  history,
  read,
  members,
  channels,
  recheck,
  recheckChannel,
  signOut,
  ban,
  unban,
  removeMember,
  mute,
  unmute,
  closeChannel,
  openChannel,
  deleteMessage,
  eraseHistory,
  revocations,
  undo,
  audit,
  explain,
}

/** The name of an operation. */
export type OperationName = keyof typeof OPERATIONS

/** The arguments of an operation. */
export type InputOf<Name extends OperationName> = ValueOf<(typeof OPERATIONS)[Name]['input']>

/** The result of an operation. */
export type ResultOf<Name extends OperationName> = ValueOf<(typeof OPERATIONS)[Name]['result']>

/** All names, in the order of the manual. */
export const OPERATION_NAMES = Object.keys(OPERATIONS) as readonly OperationName[]

/** An entry without its own types, for code that treats all alike. */
export function operationOf(name: OperationName): Operation {
  return OPERATIONS[name]
}
