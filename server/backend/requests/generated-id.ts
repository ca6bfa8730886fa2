import { GENERATED_ID_PREFIX } from '../../../shared/protocol/retry-window.ts'

/** Returns a new `Idempotency-Key`, from which the server derives the ids of messages that have none. */
export function generatedId(): string {
  return GENERATED_ID_PREFIX + crypto.randomUUID()
}
