import type { FastifySchema } from 'fastify'
import { ERROR } from '../../../../shared/operations/error.ts'
import { object, type JsonSchema } from '../../../../shared/operations/schema.ts'
import { operationOf, type OperationName } from '../../../../shared/operations/table.ts'

/** Describes the route of an operation with the schemas that validate it. */
export function describeOperation(name: OperationName): FastifySchema {
  const { summary, input, result } = operationOf(name)
  return {
    // The routes for tokens have `publish`, `history` and `position`.
    operationId: `api${name.charAt(0).toUpperCase()}${name.slice(1)}`,
    summary,
    tags: ['backend'],
    security: [{ password: [] }],
    body: input,
    response: {
      200: { description: 'The result.', ...extensible(result) },
      default: { description: 'The operation failed.', ...extensible(object({ error: ERROR })) },
    },
  }
}

/** Allows unknown fields at every level, because releases may add some to a response. */
function extensible(schema: JsonSchema): JsonSchema {
  return JSON.parse(
    JSON.stringify(schema, (key, value: unknown) =>
      key === 'additionalProperties' && value === false ? undefined : value,
    ),
  ) as JsonSchema
}
