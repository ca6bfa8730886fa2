import { TokenFault } from './fault.ts'
import type { JsonObject } from './text.ts'

/**
 * Lists the templates whose messages need validation, separated by spaces, as in `room:{id} lobby`. It is no key of the grants claim,
 * because servers reject an unknown one there.
 */
export const SCHEMAS_CLAIM = 'respcast_schemas'

/** Reads {@link SCHEMAS_CLAIM}. @throws TokenFault */
export function readSchemas(payload: JsonObject): string | undefined {
  if (!Object.hasOwn(payload, SCHEMAS_CLAIM)) return undefined
  const value = payload[SCHEMAS_CLAIM]
  if (typeof value === 'string') return value
  throw new TokenFault('claim', `'${SCHEMAS_CLAIM}' claim must be templates separated by spaces`)
}
