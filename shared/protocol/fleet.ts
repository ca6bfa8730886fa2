/** The wait for other gateways to confirm. It outlasts the default `upstream-lease`, so a crashed gateway causes no error. */
export const CONFIRM_MS = 12_000

/** The `failure` of a call to a gateway that is fenced or gone, and so serves no session. */
export const LEASE_EXPIRED = 'its lease has expired'
