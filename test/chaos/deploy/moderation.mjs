/** Marks a payload that has passed the hook. */
export const APPROVED = 'approved '

/** The publish hook. It takes a moment, so that calls are in flight at a stop. */
export async function moderate({ payload }) {
  await new Promise((resolve) => setTimeout(resolve, 20))
  return payload.endsWith('spam') ? { reject: 'spam' } : { payload: APPROVED + payload }
}
