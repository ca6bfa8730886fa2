// The defaults of a server on a public interface, which the client stays below.

/** `ws-publish-rate`, in messages per second. */
export const PUBLIC_PUBLISH_RATE = 50

/** `ws-input-rate`, in megabytes per second. */
export const PUBLIC_INPUT_MB = 1
