import type { Demand } from '../connection/demand.ts'
import { FollowChannels, type Route } from '../connection/follow-channels.ts'
import type { Link } from '../connection/link.ts'
import { ReplyError } from '../errors.ts'

/** The policy of the deprecated `askWhenDenied`: a subscription gets one request, whatever comes of it. */
export class AskWhenDenied extends FollowChannels {
  /** A function need not grant what it is asked for, so only the server knows what a changing token covers. */
  override routeOf(demand: Demand, link: Link): Route {
    const isUnsure =
      demand.mayAsk && this.isChanging && this.tokens.answer.channels.has(demand.name)
    return isUnsure ? 'check' : super.routeOf(demand, link)
  }

  override isFinal({ mayAsk }: Demand): boolean {
    return !mayAsk
  }

  override failureOf(error: unknown): ReplyError {
    return error instanceof ReplyError ? error : super.failureOf(error)
  }
}
