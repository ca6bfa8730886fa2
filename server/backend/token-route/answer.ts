import { badArgument } from '../../../shared/operations/error.ts'
import { MAX_PATTERNS } from '../../../shared/token/claims.ts'
import { digestOf } from '../signing/signer.ts'
import { SETTLE_CLAIM, statusOf } from '../../../shared/token/status.ts'
import { callbackBudget, runIn, type Claimant } from '../channels/callback-budget.ts'
import type { Warn } from '../channels/decide.ts'
import { matchChannel, tenantOf, type Template } from '../channels/template.ts'
import type { ChannelRouteOptions } from '../channels/types.ts'
import { monotonicMs } from '../../../shared/base/clock.ts'
import { checkedGrants, checkedUser, type TokenIssuer } from '../token-issuer.ts'
import type { Grants, TokenMethod } from '../token.ts'
import { draftOf } from './draft.ts'
import { mayExtend } from './extension.ts'
import { grantsOf, isTooLarge, largestToken, type Draft } from './fit.ts'
import { GUEST_PREFIX, guestOf } from './guests.ts'
import type { Reply } from '../http/handler.ts'
import { ageMsOf, pathOf, whileConnected } from '../http/incoming.ts'
import { bodyReader } from './request-body.ts'

/** The client has given up on an older request. */
const MAX_AGE_MS = 30_000

/** The refresh of a token with less time left has the priority of a new channel. */
const URGENT_MS = 120_000

/** The names of a page that identify its tenant. */
const TENANT_NAMES = 16

const LIMITED = `a page wants more channels than its token can hold, so the extra ones fail. The limit is ${MAX_PATTERNS} channels, within the server's jwt-max-token-size`

const SHEDDING =
  "the token route answers 503, because its callbacks are too slow for the requests. Pages will ask again. If the database has capacity to spare, set a higher concurrency on the route, or 'auto'"

const SIGNED_OUT: Reply = [401, '']
const BUSY: Reply = [
  503,
  'the token route is busy',
  { 'retry-after': '2', 'access-control-expose-headers': 'retry-after' },
]

/** One token route. */
export interface Route {
  readonly issuer: TokenIssuer
  readonly warn: Warn
  readonly templates: readonly Template[] | undefined
  readonly options: ChannelRouteOptions<unknown>
}

interface Call extends Route {
  readonly request: unknown
  readonly issue: TokenMethod
  readonly readBody: ReturnType<typeof bodyReader>
}

/** Answers a request for a token. */
export async function answer(route: Route, request: unknown): Promise<Reply> {
  const ageMs = ageMsOf(request)
  if (ageMs > MAX_AGE_MS) return [408, 'the request took too long to reach the token route']
  // Dated before any lookup, so that a revocation during one covers this token.
  const call = {
    ...route,
    request,
    issue: route.issuer.begin(ageMs),
    readBody: bodyReader(request),
  }
  const { templates } = route
  if (!templates) return answerByGrants(call)
  return whileConnected(request, async (gone) => {
    const reply = await answerByCallbacks(call, templates, gone)
    if (reply === BUSY && !gone.aborted) route.warn(SHEDDING)
    return reply
  })
}

async function answerByGrants(call: Call): Promise<Reply> {
  const { options, request } = call
  const id = await options.user(request)
  if (!id) return SIGNED_OUT
  const user = checkedUser(id)
  const grants = checkedGrants(await options.grants?.(user, request))
  return minted(call, user, { grants, names: [], failed: [] })
}

async function answerByCallbacks(
  call: Call,
  templates: readonly Template[],
  signal: AbortSignal,
): Promise<Reply> {
  const { issuer, options, request, warn } = call
  // First, so that a slow sender holds no slot.
  const reading = call.readBody()
  const wish = await reading.catch(() => undefined)
  const tenant = tenantOfPage(templates, wish && 'channels' in wish ? wish.channels : [])
  const budget = callbackBudget()
  const unknown: Claimant = {
    user: undefined,
    sinceMs: monotonicMs(),
    concurrency: options.concurrency,
    signal,
    waits: new Set(),
  }
  signal.addEventListener('abort', () => unknown.waits.forEach((wait) => wait.abort()))
  // No template has a space, so these lookups are templates of their own.
  const userSlot = await budget.take('option user', { tenant }, unknown)
  if (!userSlot) return BUSY
  const id = await runIn(userSlot, () => options.user(request))
  const hasGuests = templates.some(({ guests }) => guests)
  if (!id && !hasGuests) return SIGNED_OUT
  const body = await reading
  if ('status' in body) return [body.status, body.text]

  const sent = body.token === undefined ? undefined : await issuer.read(body.token)
  // A user whose session has ended must not go on as a guest.
  if (!id && sent && !statusOf(sent.payload).guest) return SIGNED_OUT
  const guest = id ? undefined : await guestOf(body.guest ?? statusOf(sent?.payload).guest)
  const user = guest?.id ?? checkedUser(id)
  if (hasGuests && !guest && user.startsWith(GUEST_PREFIX))
    throw badArgument('user', `must not begin with ${GUEST_PREFIX}, which is reserved for guests`)
  // A visitor can have any number of ids, so all guests queue as one user.
  const claimant = { ...unknown, user: guest ? GUEST_PREFIX : user, isGuest: Boolean(guest) }

  let own: Grants = {}
  if (options.grants && !guest) {
    const slot = await budget.take('option grants', { tenant }, claimant)
    if (!slot) return BUSY
    own = checkedGrants(await runIn(slot, () => options.grants?.(user, request)))
  }
  const route = await digestOf(
    [pathOf(request), ...templates.map(({ text, presence }) => `${text} ${presence}`)].join(' '),
    9,
  )
  const base = sent && mayExtend(sent, { route, user, own }) ? sent : undefined
  const canWait = body.check === true && base !== undefined && base.leftMs() > URGENT_MS
  const draft = await draftOf(
    templates,
    { names: body.channels, own, base, check: body.check },
    { user: guest ? null : user, request, budget, claimant: { ...claimant, canWait }, warn },
  )
  if (!draft) return BUSY
  return minted(call, user, {
    ...draft,
    status: { ...draft.status, extend: route, guest: guest?.secret },
  })
}

/** The tenant of `user` and `grants`. They have no name, so those of the page stand in. */
function tenantOfPage(templates: readonly Template[], names: readonly string[]): string {
  const tenants = names.slice(0, TENANT_NAMES).flatMap((name) => {
    const match = matchChannel(templates, name)
    return match ? tenantOf(name, match) : []
  })
  return [...new Set(tenants)].join(' ')
}

/** Signs a draft, with as many of its names as fit. */
async function minted(
  { templates, issue, readBody, warn }: Call,
  user: string,
  given: Draft,
): Promise<Reply> {
  const mint = given.base?.extend ?? ((grants: Grants) => issue(user, grants))
  const claims = { [SETTLE_CLAIM]: true, ...given.grants.claims }
  let draft: Draft = { ...given, grants: { ...given.grants, claims } }
  let count = Math.min(draft.names.length, MAX_PATTERNS)
  if (count < draft.names.length) warn(LIMITED)
  try {
    return [200, await mint(grantsOf(draft)(count))]
  } catch (error) {
    if (!isTooLarge(error)) throw error
    const body = templates ? undefined : await readBody().catch(() => undefined)
    if (body && 'channels' in body)
      [draft, count] = [{ ...draft, names: body.channels }, body.channels.length]
    // Channels matter more than what the client needs to extend the token.
    const { extend: _extend, rights: _rights, ...status } = draft.status ?? {}
    const largest = await largestToken({ ...draft, status }, count, mint)
    if (largest === undefined) throw error
    if (largest.count < count) warn(LIMITED, error.message)
    return [200, largest.token]
  }
}
