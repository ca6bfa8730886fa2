import type { ErrorObject, Options } from '@fastify/ajv-compiler'
import { hasLoneSurrogate, LONE_SURROGATE } from '../../../shared/base/bytes.ts'
import { badArgument, type BackendError } from '../../../shared/operations/error.ts'
import { isFields } from '../../../shared/operations/normalize.ts'
import type { JsonSchema } from '../../../shared/operations/schema.ts'

/** Longest part of a client's key that an error repeats. */
const SHOWN_CHARACTERS = 100

/** Fastify's defaults would convert wrong types and drop unknown arguments, such as a misspelled `dryRun`. */
const STRICT: Options = {
  coerceTypes: false,
  removeAdditional: false,
  useDefaults: false,
  allowUnionTypes: true,
  // Compiling the meta-schema would block the event loop. A test validates the schemas.
  validateSchema: false,
  meta: false,
  verbose: true,
  keywords: [
    'x-expected',
    'x-rejects-null',
    {
      keyword: 'x-max-bytes',
      type: 'string',
      errors: false,
      validate: (most: number, text: string) =>
        !hasLoneSurrogate(text) && Buffer.byteLength(text) <= most,
    },
  ],
}

/** Checks the arguments of an operation. @throws {BackendError} `BADREQUEST`, which names the argument. */
export type Validator = (schema: JsonSchema, input: unknown) => void

/** Loads Fastify's validator. That takes over 100 modules, so a server that never runs an operation does without. */
export async function loadValidator(): Promise<Validator> {
  const { default: compilers } = await import('@fastify/ajv-compiler')
  const compile = compilers()({}, { customOptions: STRICT })
  const compiled = new Map<JsonSchema, ReturnType<typeof compile>>()
  return (schema, input) => {
    let validate = compiled.get(schema)
    if (validate === undefined) {
      validate = compile({ schema })
      compiled.set(schema, validate)
    }
    if (!validate(input)) throw errorOf(validate.errors?.[0] as ErrorObject)
  }
}

/** Rejects a list or map with too many entries, before any work is spent on them. @throws {BackendError} */
export function checkSizes({ properties = {} }: JsonSchema, input: unknown): void {
  if (!isFields(input)) return
  for (const [name, { maxItems = Infinity, maxProperties = Infinity }] of Object.entries(
    properties,
  )) {
    const value = input[name]
    if (Array.isArray(value) && value.length > maxItems)
      throw badArgument(name, `must not have more than ${maxItems} items`)
    if (isFields(value) && Object.keys(value).length > maxProperties)
      throw badArgument(name, `must not have more than ${maxProperties} properties`)
  }
}

function errorOf({
  keyword,
  instancePath,
  propertyName,
  params,
  parentSchema,
  data,
  message,
}: ErrorObject): BackendError {
  const { properties = {}, type, ...schema } = parentSchema as JsonSchema
  const path = instancePath
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
  if (keyword === 'required' || keyword === 'additionalProperties') {
    // A missing argument is often a misspelled one, so the error names both.
    const unknown = Object.keys(data as object).find((key) => !Object.hasOwn(properties, key))
    const isUnknown = `is not an argument; expected ${Object.keys(properties).join(', ')}`
    if (unknown !== undefined) return badArgument(nameOf([...path, unknown]), isUnknown)
    return badArgument(nameOf([...path, String(params['missingProperty'])]), 'is required')
  }
  const fail = (problem: string): BackendError =>
    badArgument(nameOf(path), propertyName === undefined ? problem : `has a name that ${problem}`)
  if (keyword === 'x-max-bytes') {
    return fail(
      hasLoneSurrogate(data as string)
        ? LONE_SURROGATE
        : `must be at most ${schema['x-max-bytes']} bytes`,
    )
  }
  const isNumeric = type === 'string' && typeof data === 'number'
  if (isNumeric) return fail('must be a string, not a number')
  if (schema['x-expected']) return fail(`must be ${schema['x-expected']}`)
  if (keyword === 'minLength' || keyword === 'minProperties') return fail('must not be empty')
  if (type === 'integer')
    return fail(`must be an integer from ${schema.minimum} to ${schema.maximum}`)
  if (keyword === 'type')
    return fail(`must be ${type === 'array' || type === 'object' ? 'an' : 'a'} ${String(type)}`)
  return fail(message?.toLowerCase() ?? 'is invalid')
}

/** `messages[2].channel` */
function nameOf(path: readonly string[]): string {
  const keys = path.map((key) => key.slice(0, SHOWN_CHARACTERS))
  const [first = 'the request body', ...rest] = keys
  return first + rest.map((key) => (/^\d+$/.test(key) ? `[${key}]` : `.${key}`)).join('')
}
