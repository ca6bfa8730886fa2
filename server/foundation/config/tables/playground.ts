import { AT_START, boolean } from '../spec.ts'

/** The page at `/` of the public listener. */
export const PLAYGROUND = {
  'http-playground': boolean(
    'no',
    'Serve the playground at `/` on the public listener. The development profile turns it on. The client library in `/client/` is served either way.',
    AT_START,
  ),
}
