/** Channels, patterns and roles of the sessions that receive messages throughout a run. */
export const CHANNELS = ['news', 'room:1', 'room:2', 'sport']
export const PATTERNS = ['room:*']
export const ROLES = ['r1', 'r2']

/** Roles that only scripted faults change, so that probes have one correct result. Each is named after what happens to it. */
export const PROBED_ROLES = {
  narrowed: 'narrowed',
  deleted: 'deleted',
  untouched: 'untouched',
} as const

/** The channels that probed roles have initially. Random orders never revoke them. */
export const PROBED_CHANNELS = ['probe:a', 'probe:b']

/** An ACL user whose password is rotated. */
export const SERVICE = { user: 'service', initialPassword: 'initial-password' } as const
