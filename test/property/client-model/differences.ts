// The ways in which this client may differ from that of 0.5.0. In each, both still keep the contract.

const isDenial = (step) => /^[A-Z]+$/.test(step?.event ?? '')

/** The token requests of both builds, up to the first difference. */
function requestsOf({ requests, difference }) {
  return requests.flat().filter(({ atMs }) => atMs <= (difference?.atMs ?? Infinity))
}

const followsChannels = ({ source, appDefaults }) =>
  source === 'route' || source === 'channels' || (source === 'function' && appDefaults)

/** Each reason, and the evidence for it in one browser's pages. The first that holds explains a difference. */
const KINDS = {
  'what a denied login ended restarts': ({ difference: { was, is, previous } = {} }) =>
    previous?.event === 'ended' && previous.state?.status === 'denied' && !was && is,

  'a page with authorize stops at a 401': (found) =>
    found.mode.source === 'route' &&
    !found.mode.isProvider &&
    requestsOf(found).some(({ status, wasOnline }) => status === 401 && wasOnline),

  'an event stream whose token goes by AUTH logs in once': ({ after }) =>
    after.some(({ setup }) => setup.sse && setup.inBand),

  'shared tabs take turns, and use the token of their connection': ({ mode, after }) =>
    followsChannels(mode) && after[0].setup.share,

  'each token repeats a denial, and one came before a token instead of after it': ({
    difference: { was, is, previous } = {},
  }) => isDenial(previous) && [was, is].some((step) => step?.event === previous.event),

  'one backoff repeats failed requests, so they fall at other times': (found) =>
    followsChannels(found.mode) &&
    requestsOf(found).some(({ atMs }) =>
      found.now.faults.some(({ fromMs, toMs }) => fromMs - 500 <= atMs && atMs <= toMs),
    ),
}

export function kindOf(found) {
  const { mode } = found.after[0]
  return Object.keys(KINDS).find((kind) => KINDS[kind]({ ...found, mode }))
}
