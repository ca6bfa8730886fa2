/** One reason why a schema rejected a value. */
export interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

export type SchemaResult<Data> =
  | { readonly value: Data; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

/**
 * A schema of Zod, Valibot, ArkType or any other library that implements Standard Schema.
 *
 * @see https://standardschema.dev
 */
export interface Schema<Data = unknown> {
  readonly '~standard': {
    readonly version: 1
    readonly validate: (value: unknown) => SchemaResult<Data> | Promise<SchemaResult<Data>>
    readonly types?: { readonly output: Data } | undefined
  }
}

/** The first issue with its path, for an error message. */
export function describeIssues([first, ...others]: readonly SchemaIssue[]): string {
  const keys = Array.from(first?.path ?? [], (at) => String(typeof at === 'object' ? at.key : at))
  const where = keys.length > 0 ? `${keys.join('.')}: ` : ''
  const more = others.length > 0 ? ` (and ${others.length} more)` : ''
  return where + (first?.message ?? 'invalid') + more
}
