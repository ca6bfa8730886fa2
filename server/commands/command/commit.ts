import { notReplicated } from '../../../shared/protocol/texts.ts'
import { toByteString } from '../../foundation/base/byte-string.ts'
import type { CommitOutcome, CommitRequest, MissingNode } from '../../fleet/control/control.ts'
import type { ErrorLine } from '../../core/resp/reply-writer.ts'
import type { CommandContext } from './context.ts'

/** Every live gateway is to confirm, and is waited for so long, unless a command says it otherwise. */
export const ALL_SOON: CommitRequest['wait'] = { count: 'all', ms: 1_000 }

/** The reply where `Control.sync` fails. */
export const NOT_SYNCED: ErrorLine =
  'TRYAGAIN this gateway cannot confirm that its shared state is current'

/** Names of gateways that an error lists. */
const MOST_NAMED = 10

/** The administrator who sends a command, as the log of gateways names him. */
export function actorOf({ client }: CommandContext): CommitRequest['actor'] {
  return { user: client.identity.user.name, address: client.origin.address }
}

/** Longest time until a gateway that has not confirmed delivers nothing any more, in ms; 0 if all have. */
export function fencedWithinMs(missing: readonly MissingNode[]): number {
  return Math.max(0, ...missing.map(({ fencedInMs }) => fencedInMs))
}

/** `not confirmed by b, c, fenced within 8123 ms` */
export function notConfirmedText(missing: readonly MissingNode[]): string {
  const names = listOf(missing.map(({ name }) => name))
  return `not confirmed by ${names}, fenced within ${fencedWithinMs(missing)} ms`
}

/** Names the gateways that have not confirmed a change, or could not store it; empty if there are none. */
export function shortfallText({
  missing,
  unstored,
}: Extract<CommitOutcome, { readonly state: 'committed' }>): string {
  const parts: string[] = []
  if (missing.length > 0) parts.push(notConfirmedText(missing))
  if (unstored.length > 0) parts.push(`enforced but not stored by ${listOf(unstored)}`)
  return parts.join(', ')
}

function listOf(gateways: readonly string[]): string {
  const names = gateways.slice(0, MOST_NAMED).map(toByteString)
  if (gateways.length > MOST_NAMED) names.push(`and ${gateways.length - MOST_NAMED} others`)
  return names.join(', ')
}

/**
 * The error line about a change that is local first: in force here, and not certainly at the others.
 *
 * @param isDurable It is on the disk of this gateway, and as durable at the upstream as it is to be.
 * @returns Undefined where all others have confirmed it.
 */
export function localFirstError(outcome: CommitOutcome, isDurable: boolean): ErrorLine | undefined {
  const place = isDurable
    ? 'applied and persisted on this gateway'
    : 'applied but not persisted on this gateway'
  switch (outcome.state) {
    case 'unreachable':
      return `NOREPLICAS ${place}, will be committed to the other gateways when the upstream responds`
    case 'refused':
      return `NOREPLICAS ${place}, not committed to the other gateways: ${toByteString(outcome.problem)}`
    case 'conflict':
      // It has no version that another edit could have replaced.
      return undefined
    case 'committed': {
      const shortfall = shortfallText(outcome)
      if (shortfall === '') return undefined
      return notReplicated(isDurable, shortfall)
    }
  }
}
