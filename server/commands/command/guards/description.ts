import type { ChannelUse } from '../../../access/acl/catalog.ts'
import type { HeldSpace } from '../../../core/pubsub/subscriber.ts'
import type { Request } from '../../../core/resp/request.ts'

/** The arguments of a command that are channels. `kind` says whether it reads or writes them. */
export interface ChannelArguments extends ChannelUse {
  /** The command subscribes to them in this space, so the limits and the rate of subscriptions apply. */
  readonly holds?: HeldSpace
  /** No limit on names applies: the command ends subscriptions, or counts them for an operator. */
  readonly isUnlimited?: true
}

/** Another command within a command's arguments. Its secrets are redacted too. */
export interface Wrapped {
  /** The position of its name. */
  readonly at: (request: Request) => number
  /** It is executed, so the client needs permission for it too. */
  readonly runs?: true
}

/** What the dispatcher derives a command's checks from. Handlers repeat none of them. */
export interface Guards {
  /** Authorized before the command and after each wait for data, and checked against the limits on names. */
  readonly channels: ChannelArguments | undefined
  /** Arguments that MONITOR and the slow log redact: all from a position on, or those for which it holds. */
  readonly secret: number | ((request: Request, index: number) => boolean) | undefined
  /** `large`: the output grows with what the server holds. Such a command is paced, and counts against `reply-rate-per-user`. */
  readonly replySize: 'small' | 'large'
  /** Exempts an administrative command from the audit log of commands: it changes nothing, or has its own log. */
  readonly isUnaudited?: boolean
  /** Replaces `secret` in the audit log, which has to say what changed. */
  readonly auditSecret?: (request: Request, index: number) => boolean
  readonly wraps?: Wrapped
  /** It reveals what this command would reveal of the channel at a position, so the client needs permission for that too. */
  readonly reveals?: { readonly command: string; readonly channelAt: number }
}

/** No channel, no secret, and a reply that is about as small as the request. */
export const PLAIN: Guards = { channels: undefined, secret: undefined, replySize: 'small' }

/** As {@link PLAIN}, for an administrative command that only reads. */
export const QUERY: Guards = { ...PLAIN, isUnaudited: true }

/** A read with no channel and no secret, but a large reply. */
export const LISTING: Guards = { ...QUERY, replySize: 'large' }

/** The arguments from `first` on are names to unsubscribe from or to count. They need no permission, and no limit applies. */
export function unlimitedNames(first: number): Guards {
  return { ...PLAIN, channels: { kind: 'none', first, last: -1, isUnlimited: true } }
}
