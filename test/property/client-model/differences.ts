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
  'what a denied login ended restarts': ({ difference: { is, previous } = {} }) =>
    previous?.event === 'ended' && previous.state?.status === 'denied' && is?.event === 'pending',

  'a page with authorize stops at a 401': (found) =>
    found.mode.source === 'route' &&
    !found.mode.isProvider &&
    requestsOf(found).some(
      ({ status, wasOnline, token }) => status === 401 && (wasOnline || token),
    ),

  'a sign-in discards the token of a background attempt': ({ before }) =>
    before.some(({ requests, signInsMs }) =>
      requests.some(
        ({ wasDenied, atMs }) =>
          wasDenied && signInsMs.some((ms) => ms >= atMs && ms - atMs < 1000),
      ),
    ),

  'an event stream whose token goes by AUTH logs in once': ({ after }) =>
    after.some(({ setup }) => setup.sse && setup.inBand),

  'shared tabs take turns, and use the token of their connection': ({ mode, after }) =>
    followsChannels(mode) && after[0].setup.share,

  "a tab with a plain token asks for its denied channels again after another tab's login": ({
    after,
    difference,
  }) =>
    after[0].setup.share && (isDenial(difference?.previous) || difference?.was?.event === 'denied'),

  'each token repeats a denial, and one came before a token instead of after it': ({
    difference: { was, is, previous } = {},
  }) => isDenial(previous) && [was, is].some((step) => step?.event === previous.event),

  'a name is asked for with the first token that answers for it, and so is decided sooner': ({
    mode,
    difference,
  }) => followsChannels(mode) && difference?.wasSooner,

  'a publish without retry that waits for a request fails when its connection ends, not 20 ms later':
    ({ difference: { was, is } = {} }) =>
      is?.event === 'rejected' && is.state.status !== 'online' && was?.event === 'published',

  'with askWhenDenied, a denial under the token before is not final': ({
    mode,
    difference: { was, is } = {},
  }) => mode.source === 'channels' && was?.event === 'denied' && is?.event === 'live',

  'one backoff repeats failed requests, so they fall at other times': (found) =>
    followsChannels(found.mode) &&
    requestsOf(found).some(({ atMs }) =>
      found.now.faults.some(({ fromMs, toMs }) => fromMs - 500 <= atMs && atMs <= toMs),
    ),

  'no request is made for a name that was given up, or that the token has': ({
    mode,
    requests,
    difference,
  }) => {
    const [was, is] = requests.map((list) => requestsOf({ requests: [list], difference }).length)
    return followsChannels(mode) && difference && is < was
  },
}

export function kindOf(found) {
  const { mode } = found.after[0]
  return Object.keys(KINDS).find((kind) => KINDS[kind]({ ...found, mode }))
}
