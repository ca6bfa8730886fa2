import type { ErrorLine } from '../resp/reply-writer.ts'

/** The receiver count, or an error line that says whether the message may have been published. */
export type PublishAnswer = number | ErrorLine

export { NOT_PUBLISHED } from '../../shared/protocol/retry-window.ts'

/** The answer to a publish whose connection ended before its reply. */
export const UNKNOWN = 'TRYAGAIN unknown whether published'
