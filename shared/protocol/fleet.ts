/** The wait for other gateways to confirm. It outlasts the default `upstream-lease`, so a crashed gateway causes no error. */
export const CONFIRM_MS = 12_000
