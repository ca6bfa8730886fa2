import type { FastifyInstance } from 'fastify'

/**
 * Runs `open` in a child scope, which keeps its hooks and parsers to itself.
 *
 * The scope has a name, because Fastify otherwise looks for one in `require.cache`, which an application's ES module bundle lacks.
 */
export async function inScope(
  app: FastifyInstance,
  open: (scope: FastifyInstance) => void | Promise<void>,
  options: { readonly prefix?: string } = {},
): Promise<void> {
  const plugin = async (scope: FastifyInstance): Promise<void> => open(scope)
  Object.assign(plugin, { [Symbol.for('fastify.display-name')]: 'respcast-routes' })
  await app.register(plugin, options)
}
