// The channels of a publish hook: a glob, or a template such as `room:{id}`. All names are byte strings.

import { compileGlob } from '../../base/glob.ts'

/** Reports whether a hook applies to a channel. */
export type HookMatcher = (channel: string) => boolean

const IN_BRACES = /^\{.+\}$/

/** A name with digits, such as `{user1}`, is more likely a Cluster hash tag. */
const LIKE_PARAMETER = /^\{[a-z_$]+\}$/i

/** The declared template that a pattern spells, perhaps with other parameter names. */
export function templateOf(pattern: string, templates: readonly string[]): string | undefined {
  return templates.find((template) =>
    fits(
      template.split(':'),
      pattern,
      (own, its) => IN_BRACES.test(own) && LIKE_PARAMETER.test(its),
    ),
  )
}

/** Reports whether a pattern has a segment that could be a template's parameter. */
export function hasParameter(pattern: string): boolean {
  return pattern.split(':').some((segment) => LIKE_PARAMETER.test(segment))
}

/** @param templates The declared ones. If they are unknown, any pattern that looks like a template counts as one. */
export function hookMatcher(pattern: string, templates?: readonly string[]): HookMatcher {
  // As a glob, `*` does not match the empty channel, but a token with `*` may publish there.
  if (pattern === '*') return () => true
  const segments = pattern.split(':')
  if (templates ? templateOf(pattern, templates) === undefined : /[*?[\\]/.test(pattern)) {
    const glob = compileGlob(pattern)
    return (channel) => glob.matches(channel)
  }
  const accepts = templates?.includes(pattern) ? acceptsAny : acceptsUntagged
  return (channel) => fits(segments, channel, accepts)
}

function acceptsAny(segment: string, value: string): boolean {
  return IN_BRACES.test(segment) && value !== ''
}

/** An undeclared name may be a hash tag, and the hook of `orders:{eu}` must not take `orders:{us}`. */
function acceptsUntagged(segment: string, value: string): boolean {
  return LIKE_PARAMETER.test(segment) && value !== '' && !IN_BRACES.test(value)
}

function fits(segments: readonly string[], name: string, accepts: typeof acceptsAny): boolean {
  const values = name.split(':', segments.length + 1)
  return (
    values.length === segments.length &&
    segments.every((each, at) => each === values[at] || accepts(each, values[at] as string))
  )
}
