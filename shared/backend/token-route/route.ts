import { badArgument } from '../../operations/error.ts'
import { MAX_PATTERNS } from '../../token/claims.ts'
import { quoteList } from '../../token/fault.ts'
import { largePageLines } from '../../token/status.ts'
import { respond, type NodeResponse } from '../body.ts'
import { decide, type Decision, type Warn } from '../channels/decide.ts'
import { noFamilyText, type Family } from '../channels/family.ts'
import type { ChannelRouteOptions } from '../channels/types.ts'
import { checkOptions } from '../checks.ts'
import { monotonicMs } from '../clock.ts'
import { checkedGrants, checkedUser, type TokenIssuer } from '../token-issuer.ts'
import type { Grants, TokenRouteMethod } from '../token.ts'
import { grantsFor, isTooLarge, largestToken, LISTS, type Draft } from './fit.ts'
import { namesReader } from './requested-names.ts'

/** Pages repeat a request that failed, so each problem is logged at most this often. */
const REPEAT_MS = 60_000

const LIMITED =
  `a page wants more channels than its token can hold, so the extra ones fail. The limit is ${MAX_PATTERNS} channels, if the server has ` +
  largePageLines().join(' and ')

type Options = ChannelRouteOptions<unknown>
type Reply = readonly [status: number, text: string]

interface Parts {
  readonly issuer: TokenIssuer
  readonly warn: Warn
  readonly families: readonly Family[] | undefined
}

/** Builds `tokenRoute`. */
export function tokenRouteMethod({ issuer, warn, families }: Parts): TokenRouteMethod {
  const parts = { issuer, warn: throttled(warn), families }
  return (given) => {
    const options = given as Options
    checkOptions(options, { user: 'a function', grants: 'a function' })
    for (const name of families ? (['user'] as const) : (['user', 'grants'] as const))
      if (!options[name]) throw badArgument(name, 'is required')

    async function handler(request: unknown, ...rest: unknown[]): Promise<Response> {
      const reply = answer(parts, options, request)
      const [response, next] = rest
      if (!('writeHead' in Object(response))) {
        const [status, text] = await reply
        return new Response(text || null, { status, headers: HEADERS })
      }
      try {
        send(response as NodeResponse, await reply)
      } catch (error) {
        // Express 4 and node:http would leave a rejection unhandled.
        if (typeof next === 'function') next(error)
        else {
          parts.warn('the token route failed', error)
          send(response as NodeResponse, [500, ''])
        }
      }
      return new Response(null)
    }
    return Object.assign(handler, { fastify: { handler } })
  }
}

const HEADERS = { 'cache-control': 'no-store' }

function send(response: NodeResponse, [status, text]: Reply): void {
  respond(response, status, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' }, text)
}

async function answer(
  { issuer, warn, families }: Parts,
  options: Options,
  request: unknown,
): Promise<Reply> {
  // Before any lookup, so that a revocation during one covers this token.
  const issue = issuer.begin()
  const readNames = namesReader(request)
  const id = await options.user(request)
  if (!id) return [401, '']
  const user = checkedUser(id)
  const mint = (grants: Grants): Promise<string> => issue(user, grants)

  const names = families ? await readNames() : []
  if (!Array.isArray(names)) return [names.status, names.text]
  const own = options.grants ? checkedGrants(await options.grants(user, request)) : {}
  let draft: Draft = { grants: own, names, failed: [] }
  let count = Math.min(names.length, MAX_PATTERNS)
  if (families) {
    const decision = await decide(families, user, names.slice(0, count), warn)
    const [unknown] = decision.undeclared
    if (unknown !== undefined && !(own.roles ?? own.channels ?? own.subscribe))
      warn(`a page wants a name that ${noFamilyText(families)}`, quoteList([unknown], ''))
    draft = {
      grants: merged(own, decision),
      names,
      failed: decision.failed,
      plain: [...decision.plain].join(' '),
    }
  }

  if (count < names.length) warn(LIMITED)
  try {
    return [200, await mint(grantsFor(draft, count))]
  } catch (error) {
    if (!isTooLarge(error)) throw error
    if (!families) {
      const wanted = await readNames().catch(() => [])
      if (Array.isArray(wanted)) [draft, count] = [{ ...draft, names: wanted }, wanted.length]
    }
    const token = await largestToken(draft, count, mint)
    if (token === undefined) throw error
    warn(LIMITED, (error as Error).message)
    return [200, token]
  }
}

/** `subscribe` is always a list, so that `acl-pubsub-default` never applies. A list of the wrong type stays, for the minter to reject. */
function merged(own: Grants, decision: Decision): Grants {
  const lists = LISTS.filter((name) => name === 'subscribe' || decision[name].length > 0).map(
    (name) => {
      const list = own[name] ?? []
      return [
        name,
        Array.isArray(list) ? [...new Set([...list, ...decision[name]])] : list,
      ] as const
    },
  )
  return { ...own, ...Object.fromEntries(lists) }
}

function throttled(warn: Warn): Warn {
  const lastMs = new Map<string, number>()
  return (text, detail) => {
    if (monotonicMs() - (lastMs.get(text) ?? -Infinity) < REPEAT_MS) return
    lastMs.set(text, monotonicMs())
    warn(text, detail)
  }
}
