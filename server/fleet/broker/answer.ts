import type { ErrorLine } from '../../core/resp/reply-writer.ts'

/** The receiver count, or an error line that says whether the message may have been published. */
export type PublishAnswer = number | ErrorLine

export { MAYBE_PUBLISHED as UNKNOWN, NOT_PUBLISHED } from '../../../shared/protocol/texts.ts'
