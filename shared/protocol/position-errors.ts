/** The reply to a time where only a position will do. */
export const NOT_A_POSITION =
  'ERR Invalid stream ID: expected a position (<epoch>-<number>, from a message or XPOSITION), not a time'

/** The reply to a time in seconds, microseconds or nanoseconds. */
export const WRONG_TIME_UNIT =
  'ERR Invalid stream ID: expected a position (<epoch>-<number>, from a message or XPOSITION) or a Unix time in milliseconds'

/** The reply to a STRICT range that would skip messages. */
export const RANGE_GAP = 'GAP messages in this range are missing'

/** The same if its lower bound may be a time. The times of lost messages are not kept. */
export const TIME_GAP =
  `${RANGE_GAP}, or its start is unknown: STRICT needs a position of the current epoch (<epoch>-<number>), not a time` as const
