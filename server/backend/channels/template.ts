import { escapeGlob } from '../../../shared/base/glob.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import { MAX_PATTERN_BYTES } from '../../../shared/token/claims.ts'
import { plainName } from '../../../shared/token/text.ts'
import { badSetting } from '../checks.ts'
import type { CheckContext, HistoryOptions } from './types.ts'

/** A callback of a definition, which plain JavaScript may have written. */
export type Check = (
  user: string | null,
  parameters: Readonly<Record<string, string>>,
  context: CheckContext<unknown>,
) => unknown

/** The channels of one template. */
export interface Template {
  readonly text: string
  /** Between the colons: literal text, or `{name}`. */
  readonly segments: readonly string[]
  /** With `*` for each parameter. It also matches names with more segments. */
  readonly glob: string
  /** Set if its messages are validated. With `events`, their schemas apply instead. */
  readonly schema?: Schema | undefined
  readonly events?: ReadonlyMap<string, Schema> | undefined
  readonly bytes?: boolean | undefined
  readonly encoded?: boolean | undefined
  readonly history?: boolean | HistoryOptions | undefined
  readonly presence?: boolean | undefined
  readonly guests?: boolean | undefined
  readonly subscribe?: Check | undefined
  readonly publish?: Check | undefined
}

/** Registered, because a process can load the package twice. */
export const TEMPLATES = Symbol.for('respcast.channels')

/** Reads the option `channels`. @throws {BackendError} */
export function templatesOf(channels: unknown): readonly Template[] {
  const templates = (channels as { [TEMPLATES]?: readonly Template[] } | null)?.[TEMPLATES]
  if (templates) return templates
  throw badSetting('channels', 'must be the result of defineChannels() from respcast/backend')
}

export function isParameter(segment: string): boolean {
  return segment.startsWith('{')
}

/** A declared name. */
export interface Match {
  readonly template: Template
  readonly parameters: Record<string, string>
}

/** Finds the template of a name. A name that a token could not hold has none. */
export function matchChannel(templates: readonly Template[], name: string): Match | undefined {
  const values = name.split(':')
  const template = templates.find(
    ({ segments }) =>
      segments.length === values.length &&
      segments.every((each, at) => (isParameter(each) ? values[at] !== '' : values[at] === each)),
  )
  if (!template || plainName(escapeGlob(name), MAX_PATTERN_BYTES) === undefined) return undefined
  const parameters: [string, string][] = []
  for (const [at, segment] of template.segments.entries()) {
    if (!isParameter(segment)) continue
    const value = template.encoded ? decoded(values[at] as string) : values[at]
    if (value === undefined) return undefined
    parameters.push([segment.slice(1, -1), value])
  }
  return { template, parameters: Object.fromEntries(parameters) }
}

/** Accepts one spelling of each value. With two, a page could be live on a channel that the backend never publishes to. */
function decoded(segment: string): string | undefined {
  try {
    const value = decodeURIComponent(segment)
    return encodeURIComponent(value) === segment ? value : undefined
  } catch {
    return undefined
  }
}

/** A name up to its first parameter, such as `org:7` of `org:7:doc:1`. That is where applications usually put the tenant. */
export function tenantOf(name: string, { template }: Match): string {
  return name.split(':', template.segments.findIndex(isParameter) + 1).join(':') || name
}

/** A name of a template. */
export function sampleOf({ glob }: Template): string {
  return glob.replaceAll('*', 'sample')
}

/** Says why a name has no template. */
export function noTemplateText(templates: readonly Template[]): string {
  const texts = templates.map(({ text }) => text).join(', ')
  return `matches no declared channel (${texts}). A parameter has no colon or white space, and a name at most ${MAX_PATTERN_BYTES} bytes. For other ids, declare encoded: true, and use encodeURIComponent(id) in every name`
}
