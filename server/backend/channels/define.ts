import { EVENT_PREFIX } from '../../../shared/protocol/event-channels.ts'
import { eventNameProblem } from '../../../shared/protocol/named-events.ts'
import type { Schema } from '../../../shared/base/standard-schema.ts'
import { badSetting, checkOptions, isRecord, type OptionKinds } from '../checks.ts'
import { TEMPLATES, isParameter, matchChannel, sampleOf, type Template } from './template.ts'
import type { ChannelDeclaration, Channels, ContentOf, HistoryOptions } from './types.ts'

const SEGMENT = /^(\{[A-Za-z_$][\w$]*\}|[^{}*?[\]\\]+)$/

const PAYLOAD_VENDOR = 'respcast'

type Definition = Pick<Template, Exclude<keyof ChannelDeclaration, 'events'>> &
  Pick<ChannelDeclaration, 'events'>

type Fail = (name: string, problem: string) => Error

/** Infers one key of each definition. */
type Each<Name extends string, Values> = {
  readonly [Key in keyof Values]: { readonly [Own in Name]?: Values[Key] }
}

type At<Values, Key> = Key extends keyof Values ? Values[Key] : unknown

const DEFINITION: OptionKinds<Definition> = {
  schema: 'checked at use',
  events: 'checked at use',
  bytes: 'a boolean',
  encoded: 'a boolean',
  history: 'checked at use',
  presence: 'a boolean',
  guests: 'a boolean',
  subscribe: 'a function',
  publish: 'a function',
}

const HISTORY: OptionKinds<HistoryOptions> = {
  count: 'a whole number',
  age: 'a whole number',
  bytes: 'a whole number',
  sender: 'a boolean',
  conflate: 'a whole number',
}

/**
 * Declares an application's channels, for `attach`, the plugin or `createBackend`.
 *
 * @throws {BackendError} `CONFIG` for an invalid definition, or for two templates that can match the same name.
 * @example
 * const channels = defineChannels({
 *   'inbox:{id}': { schema: Notice, history: true, subscribe: (user, { id }) => user === id },
 * })
 */
export function defineChannels<
  Template extends string,
  Schemas,
  Incoming = Request,
  Events = unknown,
  Bytes = unknown,
  Histories = unknown,
>(
  definitions: { readonly [Key in Template]: ChannelDeclaration<Key, Incoming> } & Each<
    'schema',
    Schemas
  > &
    Each<'events', Events> &
    Each<'bytes', Bytes> &
    Each<'history', Histories>,
): Channels<{
  [Key in Template]: ContentOf<
    At<Schemas, Key>,
    At<Events, Key>,
    At<Bytes, Key>,
    At<Histories, Key>
  >
}>
export function defineChannels(definitions: object): object {
  if (!isRecord(definitions))
    throw badSetting('defineChannels()', "needs an object, as in { 'inbox:{id}': { subscribe } }")
  const templates = Object.entries(definitions).map(([text, each]) =>
    templateOf(text, each as Definition),
  )
  for (const [at, template] of templates.entries()) {
    const other = templates.slice(0, at).find((each) => overlap(each, template))
    if (other)
      throw badSetting(
        `'${other.text}' and '${template.text}'`,
        'can match the same name. Give them different literal segments',
      )
  }
  return Object.freeze({ [Symbol.toStringTag]: 'RespcastChannels', [TEMPLATES]: templates })
}

/** A schema that gives a channel a type, and accepts any JSON value. */
export function payload<Data>(): Schema<Data> & {
  readonly '~standard': { readonly types?: { readonly input: Data } | undefined }
} {
  const standard = {
    version: 1 as const,
    vendor: PAYLOAD_VENDOR,
    validate: (value: unknown) => ({ value: value as Data }),
  }
  return { '~standard': standard }
}

/** Reports whether a template declares more about its messages than their type. */
export function checksMessages({ schema, events }: Template): boolean {
  if (!schema) return false
  const { vendor } = schema['~standard'] as { vendor?: string }
  return events !== undefined || vendor !== PAYLOAD_VENDOR
}

function templateOf(text: string, definition: Definition): Template {
  const fail: Fail = (name, problem) => badSetting(`${JSON.stringify(text)}: ${name}`, problem)
  checkOptions(definition, DEFINITION, fail)
  const { encoded, history, presence, guests, subscribe, publish } = definition
  const content = contentOf(definition, fail)
  if (typeof (history ?? false) !== 'boolean') {
    if (!isRecord(history))
      throw fail('history', 'must be true, or an object such as { count: 500 }')
    checkOptions<HistoryOptions>(history, HISTORY, (name, problem) =>
      fail(`history.${name}`, problem),
    )
  }

  const segments = text.split(':')
  if (!segments.every((each) => SEGMENT.test(each)))
    throw fail(
      'each segment',
      'between colons must be a parameter such as {id}, or text without braces or glob characters',
    )
  const parameters = segments.filter(isParameter)
  if (new Set(parameters).size < parameters.length) throw fail('a parameter', 'occurs twice')
  if (text.startsWith(EVENT_PREFIX)) throw fail(EVENT_PREFIX, 'is reserved for events')
  const glob = segments.map((each) => (isParameter(each) ? '*' : each)).join(':')
  const template = {
    text,
    segments,
    glob,
    ...content,
    encoded,
    history,
    presence,
    guests,
    subscribe,
    publish,
  }
  if (!matchChannel([template], sampleOf(template)))
    throw fail('the template', 'is too long, or has white space or a control character')
  return template
}

function contentOf(
  { schema, events, bytes }: Definition,
  fail: Fail,
): Pick<Template, 'schema' | 'events' | 'bytes'> {
  const checkSchema = (name: string, given: Schema | undefined): void => {
    if (typeof given?.['~standard']?.validate !== 'function')
      throw fail(name, 'must be a Standard Schema, as of Zod or Valibot, or payload<Type>()')
  }
  if ([schema, events, bytes].filter(Boolean).length > 1)
    throw fail('schema, events and bytes', 'exclude each other')
  if (schema !== undefined) checkSchema('schema', schema)
  if (events === undefined) return { schema, bytes }
  const entries = Object.entries(events ?? {})
  if (entries.length === 0 || Array.isArray(events) || '~standard' in Object(events))
    throw fail('events', 'must have a schema for each name, as in { cardMoved: payload<Card>() }')
  for (const [name, each] of entries) {
    const problem = eventNameProblem(name)
    if (problem) throw fail('an event', problem)
    checkSchema(`events.${name}`, each)
  }
  return { schema: payload(), events: new Map(entries) }
}

function overlap({ segments }: Template, { segments: others }: Template): boolean {
  return (
    segments.length === others.length &&
    others.every((other, at) => {
      const own = segments[at] as string
      return own === other || isParameter(own) || isParameter(other)
    })
  )
}
