import { IMMUTABLE, boolean, withoutEffect } from '../spec.ts'

/** Respcast's own directives that have no effect. Users' files still name them, and must load. */
export const RETIRED_WITHOUT_EFFECT = withoutEffect({
  'warm-up': boolean('yes', 'Warm up the code at the start.', IMMUTABLE),
})
