import { MAX_ID_BYTES } from '../../../../shared/protocol/retry-window.ts'
import type { Broker } from '../../../fleet/broker/broker.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import type { Verdict } from '../../../hook/verdict.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'

/** The position of a message in an HTTP request, whose messages share one id. */
export interface BatchPart {
  /** Of all its messages. */
  readonly digest: string
  readonly index: number
  readonly count: number
}

/** A publishing command, with what its arguments cannot say. The channel and the payload are the last two. */
export class PublishRequest extends ArgumentList {
  readonly part: BatchPart | undefined
  /** See `Once.hasMore`. */
  hasMore: boolean | undefined
  /** Set once the publish hook has decided. */
  verdict: Verdict | undefined
  /** Its handler has acted on the verdict. */
  isVerdictTaken = false
  /** The time that it waited for the verdict. */
  hookMs = 0
  /** Set by XPUBLISH if its reply is that of an earlier publish. */
  isRepeat = false

  constructor(args: readonly Buffer[], part?: BatchPart) {
    super(args)
    this.part = part
  }

  /** The request itself, or a copy that owns its bytes. */
  static from(request: Request): PublishRequest {
    if (request instanceof PublishRequest) return request
    const own = request.detach()
    return new PublishRequest(Array.from({ length: own.count }, (_, at) => own.bytes(at)))
  }
}

/** Reports whether a publishing command is XPUBLISH, whose first argument is the id. */
export function hasId({ count }: Request): boolean {
  return count >= 4
}

/** Reports whether a publishing command is an XPUBLISH with `AFTER <previous id>`. */
export function hasPrevious({ count }: Request): boolean {
  return count > 4
}

/** The error line if an XPUBLISH cannot be served with its id. */
export function idError(config: Settings, request: Request): ErrorLine | undefined {
  const length = request.length(1)
  if (length === 0 || length > MAX_ID_BYTES) {
    return `ERR the id of XPUBLISH must have 1 to ${MAX_ID_BYTES} bytes, and has ${length}`
  }
  if (config.seconds('http-idempotency-window') > 0) return undefined
  return 'ERR XPUBLISH is disabled, because http-idempotency-window is 0'
}

/** How long a client may send an XPUBLISH again, to any gateway. 0 if it may not. */
export function retryWindowMs(server: {
  readonly broker: Pick<Broker, 'sharesIds'>
  readonly config: Settings
}): number {
  return server.broker.sharesIds ? server.config.seconds('http-idempotency-window') * 1000 : 0
}

/** `PUBLISH <channel>`, which is what the ACL checks in place of XPUBLISH. `TOKEN WHY` passes that form itself. */
export function splitXpublish(request: Request): readonly Request[] {
  return [hasId(request) ? ArgumentList.of('publish', request.text(request.count - 2)) : request]
}
