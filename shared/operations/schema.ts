// Builders of JSON Schemas that carry their TypeScript type. `shared/` can import no package.

type JsonType = 'string' | 'integer' | 'boolean' | 'array' | 'object' | 'null'

/** The keywords in use. */
export interface JsonSchema {
  readonly type?: JsonType | readonly JsonType[]
  readonly description?: string
  readonly enum?: readonly string[]
  readonly pattern?: string
  readonly minLength?: number
  readonly minimum?: number
  readonly maximum?: number
  readonly items?: JsonSchema
  readonly maxItems?: number
  readonly properties?: Readonly<Record<string, JsonSchema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: false | JsonSchema
  readonly propertyNames?: JsonSchema
  readonly minProperties?: number
  readonly maxProperties?: number
  /** The text is valid Unicode, and at most this long in UTF-8. */
  readonly 'x-max-bytes'?: number
  /** Completes "must be" in errors, where the keywords would not be clear. */
  readonly 'x-expected'?: string
  /** Rejects null and undefined, because leaving this optional argument out widens a destructive call. */
  readonly 'x-rejects-null'?: true
}

/** A JSON Schema of values of one type. */
export interface Schema<Value = unknown> extends JsonSchema {
  /** Never set. */
  readonly '~type'?: [Value]
}

/** The type that a schema describes. */
export type ValueOf<Described extends Schema> = NonNullable<Described['~type']>[0]

type Fields = Readonly<Record<string, Schema>>

/** Makes editors show an intersection as one object. */
export type Flat<Value> = { [Name in keyof Value]: Value[Name] } & {}

/** A string in a result. */
export function string(description: string): Schema<string> {
  return { type: 'string', description }
}

/** A string argument, by default not empty. */
export function text(description: string, maxBytes: number, more?: JsonSchema): Schema<string> {
  const { minLength = 1, ...rest } = more ?? {}
  // For any minLength, also 0, the validator counts the characters of the whole text.
  return {
    ...string(description),
    ...(minLength > 0 && { minLength }),
    'x-max-bytes': maxBytes,
    ...rest,
  }
}

/** One of several words. */
export function choice<Word extends string>(description: string, ...words: Word[]): Schema<Word> {
  return { type: 'string', description, enum: words, 'x-expected': words.join(' or ') }
}

/** A whole number. */
export function integer(description: string, more?: JsonSchema): Schema<number> {
  return { type: 'integer', description, ...more }
}

/** True or false. */
export function boolean(description: string): Schema<boolean> {
  return { type: 'boolean', description }
}

/** Also allows null. */
export function orNull<Value>(schema: Schema<Value>): Schema<Value | null> {
  return { ...schema, type: [schema.type ?? [], 'null' as const].flat() }
}

/** An array. */
export function list<Item>(
  description: string,
  items: Schema<Item>,
  more?: JsonSchema,
): Schema<Item[]> {
  return { type: 'array', description, items, ...more }
}

/** An object whose keys are data. */
export function map<Item>(
  description: string,
  values: Schema<Item>,
  more?: JsonSchema,
): Schema<Record<string, Item>> {
  return { type: 'object', description, additionalProperties: values, ...more }
}

/** An object with these fields and no others. */
export function object<Always extends Fields, Optional extends Fields = {}>(
  always: Always,
  optional?: Optional,
): Schema<
  Flat<
    { [Name in keyof Always]: ValueOf<Always[Name]> } & {
      [Name in keyof Optional]?: ValueOf<Optional[Name]> | undefined
    }
  >
> {
  return {
    type: 'object',
    properties: { ...always, ...optional },
    required: Object.keys(always),
    additionalProperties: false,
  }
}
