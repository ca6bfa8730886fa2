import { utf8ByteString } from '../../../shared/base/bytes.ts'
import { compileGlob, escapeGlob } from '../../../shared/base/glob.ts'
import { GRANT_LISTS, MAX_PATTERNS } from '../../../shared/token/claims.ts'
import { quoteList } from '../../../shared/token/fault.ts'
import { SCHEMAS_CLAIM } from '../../../shared/token/schemas.ts'
import { RIGHTS } from '../../../shared/token/status.ts'
import { decide, type Question } from '../channels/decide.ts'
import { checksMessages } from '../channels/define.ts'
import { matchChannel, noTemplateText, type Template, type Match } from '../channels/template.ts'
import type { OwnToken } from '../token-issuer.ts'
import type { Grants } from '../token.ts'
import { isCurrent, rightsIn } from './extension.ts'
import type { Draft } from './fit.ts'

const BOTH = RIGHTS.subscribe + RIGHTS.publish

/** A page's request for declared channels. */
export interface Wish {
  readonly names: readonly string[]
  /** The result of the route's `grants`. */
  readonly own: Grants
  /** The page's token, if it may be extended. */
  readonly base: OwnToken | undefined
  /** With `base`, only these names are decided. Default: those that it lacks. */
  readonly check: readonly string[] | true | undefined
}

/**
 * Decides some names, and copies the others from the page's token, as it does those whose callbacks fail. If nothing needs to be copied
 * after a full decision, the result is a new token.
 *
 * @returns Undefined if the page should ask again later.
 */
export async function draftOf(
  templates: readonly Template[],
  { names, own, base, check }: Wish,
  question: Question,
): Promise<Draft | undefined> {
  const matches = new Map<string, Match>()
  const served = names.slice(0, MAX_PATTERNS)
  for (const name of served) {
    const match = matchChannel(templates, name)
    if (match) matches.set(name, match)
  }
  const isFull = !base || check === true
  const isChecked = (name: string, template: Template): boolean =>
    isFull || (check?.includes(name) ?? rightsIn(base, name, template) === 0)
  const { rights, isShed } = await decide(
    [...matches].filter(([name, { template }]) => isChecked(name, template)),
    question,
  )
  const unknown = served.find((name) => !matches.has(name))
  if (unknown !== undefined && !(own.roles ?? own.channels ?? own.subscribe))
    question.warn(`a page wants a name that ${noTemplateText(templates)}`, quoteList([unknown], ''))
  const source = base && isCurrent(base) ? base : undefined
  if ((isShed && rights.size === 0) || (!isFull && !source)) return undefined

  let isExtension = !isFull
  const failed: string[] = []
  for (const [name, { template }] of matches) {
    if (rights.has(name)) continue
    const copied = source ? rightsIn(source, name, template) : 0
    rights.set(name, copied)
    if (copied > 0) isExtension = true
    else if (isChecked(name, template)) failed.push(name)
  }
  const plain = [...matches].flatMap(([name, { template }]) =>
    (rights.get(name) ?? 0) & RIGHTS.subscribe && !template.history ? template.glob : [],
  )
  const patterns = asPatterns(own)
  const mayOwn = reachOf(patterns)
  return {
    names,
    failed,
    base: isExtension ? source : undefined,
    grants: withSchemas(merged(patterns, matches, rights), templates),
    status: {
      plain: [...new Set(plain)].join(' ') || undefined,
      bytes: templates.flatMap(({ bytes, glob }) => (bytes ? glob : [])).join(' ') || undefined,
      rights: served.map((name) => (mayOwn(name) ? BOTH : (rights.get(name) ?? 0))).join(''),
    },
  }
}

/** Lists every template with a schema, since a role that only the server knows may let the page publish there. */
export function withSchemas(grants: Grants, templates: readonly Template[]): Grants {
  const texts = templates.filter(checksMessages).map(({ text }) => text)
  if (texts.length === 0) return grants
  return { ...grants, claims: { ...grants.claims, [SCHEMAS_CLAIM]: texts.join(' ') } }
}

/** The route escapes its names, which servers of every release accept. */
function asPatterns({ literal, ...own }: Grants): Grants {
  if (literal !== true) return { ...own, literal }
  const lists = GRANT_LISTS.map((name) => {
    const list = own[name]
    return [name, Array.isArray(list) ? list.map(escapeGlob) : list] as const
  })
  return { ...own, ...Object.fromEntries(lists) }
}

/** Returns a test of whether grants may allow a name. Only the server knows the channels of a role. */
function reachOf(own: Grants): (name: string) => boolean {
  if (own.roles?.length) return () => true
  const globs = GRANT_LISTS.flatMap((name) => own[name] ?? []).map((each: unknown) =>
    compileGlob(utf8ByteString(String(each))),
  )
  return (name) => globs.some((glob) => glob.matches(utf8ByteString(name)))
}

/** `subscribe` is always a list, so that `acl-pubsub-default` never applies. A list of the wrong type stays, for the minter to reject. */
function merged(
  own: Grants,
  matches: ReadonlyMap<string, Match>,
  rights: ReadonlyMap<string, number>,
): Grants {
  const lists = GRANT_LISTS.flatMap((key) => {
    const granted = [...matches].flatMap(([name, { template }]) => {
      const sum = rights.get(name) ?? 0
      const isListed =
        key === 'presence'
          ? template.presence && sum & RIGHTS.subscribe
          : sum === (key === 'channels' ? BOTH : RIGHTS[key])
      return isListed ? escapeGlob(name) : []
    })
    if (key !== 'subscribe' && granted.length === 0) return []
    const list = own[key] ?? []
    return [[key, Array.isArray(list) ? [...new Set([...list, ...granted])] : list] as const]
  })
  return { ...own, ...Object.fromEntries(lists) }
}
