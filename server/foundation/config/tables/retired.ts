import { IMMUTABLE, boolean, withoutEffect } from '../spec.ts'

const ALWAYS_ON = { alwaysOn: true } as const

/** Respcast's own directives that have no effect. Users' files still name them, and must load. */
export const RETIRED_WITHOUT_EFFECT = withoutEffect({
  'warm-up': boolean('yes', 'Warm up the code at the start.', IMMUTABLE),
  'token-merge-revocations': boolean('yes', "Merge a user's repeated revocations.", ALWAYS_ON),
  'token-merge-channel-rechecks': boolean('yes', "Merge a channel's rechecks.", ALWAYS_ON),
  'upstream-share-memory': boolean(
    'yes',
    'Limit history and ids to a share of the upstream.',
    ALWAYS_ON,
  ),
  'upstream-reserve-memory': boolean('yes', 'Keep pages from filling the upstream.', ALWAYS_ON),
})
