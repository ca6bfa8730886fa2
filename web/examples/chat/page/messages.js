import * as v from 'valibot'

export const MAX_LENGTH = 1000
export const SHOWN_MESSAGES = 50

/** The backend's hook rejects a message of another shape. The page skips one that a trusted publisher has sent. */
export const schema = v.object({
  id: v.optional(v.pipe(v.string(), v.maxLength(64))),
  text: v.pipe(v.string(), v.maxLength(MAX_LENGTH)),
})
