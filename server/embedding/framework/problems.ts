import type { Warn } from '../../library/channels/decide.ts'
import { throttled } from '../../library/throttled.ts'
import type { Logger } from '../../base/log.ts'
import { emitWarning } from '../host/log.ts'

/** Returns the log of one call of `embed`. It works while no server runs. A cause is an error, or a text. */
export function reporterOf(log: Logger | undefined, hidesUserData: () => boolean): Warn {
  return throttled((text, cause) => {
    const fields = hidesUserData() ? {} : { cause: cause instanceof Error ? cause.message : cause }
    if (log) log.error(fields, text)
    else emitWarning(fields, text)
  })
}
