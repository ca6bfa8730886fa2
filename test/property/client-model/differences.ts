// The ways in which this client may differ from that of 0.5.0.

/** Before the first difference, if there is one. */
const until = ({ difference }) => difference?.atMs ?? Infinity

/** A reason, and the evidence for it. `before` and `after` are one browser's pages in the two builds. */
const KINDS = {
  'a handle that a denied login ended restarts': ({ difference: { was, is, previous } = {} }) =>
    previous?.event === 'ended' &&
    previous.state?.status === 'denied' &&
    is?.event === 'pending' &&
    !was,
  'a page with authorize stops at a 401': (found) =>
    found.after.some(
      ({ mode, requests }) =>
        mode.source === 'route' &&
        !mode.isProvider &&
        requests.some(({ status, atMs }) => status === 401 && atMs <= until(found)) &&
        requests.some(({ status, wasOnline }) => status === 401 && wasOnline),
    ),
  'an event stream with a token in AUTH logs in once': ({ after }) =>
    after.some(({ setup }) => setup.sse && setup.inBand),
}

export function kindOf(found) {
  return Object.keys(KINDS).find((kind) => KINDS[kind](found))
}
