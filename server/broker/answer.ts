import type { ErrorLine } from '../resp/reply-writer.ts'

/** The receiver count, or an error line that says whether the message may have been published. */
export type PublishAnswer = number | ErrorLine

/** The answer to a publish that was certainly not published, and may be sent again. */
export const NOT_PUBLISHED = 'TRYAGAIN not published'

/** The answer to a publish whose connection ended before its reply. */
export const UNKNOWN = 'TRYAGAIN unknown whether published'
