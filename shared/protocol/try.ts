// `TRY [NOHISTORY] <subscription command>` lets a page subscribe before it knows that it may. See docs/protocol.md.

export const TRY = 'TRY'

/** With this option, the command is also skipped if one of its channels has a history rule. */
export const NO_HISTORY = 'NOHISTORY'

/** The reply to a command that did not run. It is no error, so that no metric counts it. */
export const SKIPPED = 'SKIPPED'
