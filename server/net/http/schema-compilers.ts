import type { FastifyServerOptions } from 'fastify'

/**
 * The `schemaController` of the server's own Fastify instances. Their routes parse input themselves, and the default compilers would
 * load Ajv, over 100 modules, at every start. A route with a schema fails the start.
 */
export const NO_COMPILERS = {
  compilersFactory: { buildValidator: rejectSchema, buildSerializer: rejectSchema },
} satisfies FastifyServerOptions['schemaController']

function rejectSchema(): never {
  throw new Error('schemas are not compiled; describe the route in config.respcastOperation')
}
