import { gunzipSync } from 'node:zlib'
import type { FastifyInstance } from 'fastify'

/**
 * Serves the console at `/`, if it was built. Its files are a module, because an application that embeds Respcast may be bundled, and
 * bundlers follow only imports.
 */
export async function serveConsole(app: FastifyInstance): Promise<void> {
  const built = await import('#console').catch(() => undefined)
  if (built === undefined) return
  const files = new Map(Object.entries(built.default))
  const { default: send } = await import('@fastify/send')
  const { default: negotiate } = await import('@fastify/accept-negotiator')

  app.route<{ Params: { '*': string } }>({
    method: ['HEAD', 'GET'],
    url: '/*',
    schema: { hide: true },
    handler({ params, headers }, reply) {
      const path = params['*'] || 'index.html'
      const file = files.get(path)
      if (file === undefined) return reply.callNotFound()
      const encoding = negotiate(headers['accept-encoding'] ?? '', ['br', 'gzip'])
      const packed = Buffer.from(file[encoding ?? 'gzip'], 'base64')
      // The name of an asset has a hash of its content, so browsers load only the page again.
      const caching = path.startsWith('assets/')
        ? 'public, max-age=31536000, immutable'
        : 'no-cache'
      void reply
        .headers({ 'cache-control': caching, vary: 'accept-encoding' })
        .headers(encoding ? { 'content-encoding': encoding } : {})
        .type(`${send.mime.getType(path)}; charset=utf-8`)
        .send(encoding ? packed : gunzipSync(packed))
    },
  })
}
