/** Begins the channels on which the server publishes events for backends (`notify-events`). */
export const EVENT_PREFIX = '__respcast__:'

/** Has every event as JSON, with `notify-events feed`. */
export const EVENT_FEED = `${EVENT_PREFIX}events`
