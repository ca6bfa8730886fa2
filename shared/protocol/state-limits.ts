/** The limits of a presence state, which the client's imitations of the server apply too. */
export const MAX_STATE_BYTES = 512
export const MAX_STATE_TTL_MS = 86_400_000
