// Serves the pages and scripts of the build.

import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { FastifyInstance } from 'fastify'

type Headers = Readonly<Record<string, string>>

/** The build uses no other names. This rules out dot segments, and other spellings of a name. */
const BUILT_PATH = /^(\/[\w-]+(\.[\w-]+)*)+$/

const EXTENSIONS = { br: '.br', gzip: '.gz' }

interface ServeOptions {
  readonly headersOf: (path: string) => Headers
  /** The build has compressed the files, and their names change with their content. */
  readonly isConsole?: true
}

/**
 * Serves folders of the build below one prefix, if they were built.
 *
 * @param headers Of each file.
 */
export function serveFolders(
  app: FastifyInstance,
  names: readonly string[],
  prefix: string,
  headers: Headers = {},
): Promise<void> {
  return serve(app, names, prefix, { headersOf: () => headers })
}

/**
 * Serves the console at `/`, if it was built, from the files that the build has compressed. The names of assets hold a hash of
 * their content, so browsers keep them for good, and load only the page again.
 */
export function serveConsole(app: FastifyInstance): Promise<void> {
  const headersOf = (path: string): Headers => ({
    'cache-control': path.startsWith('/assets/')
      ? 'public, max-age=31536000, immutable'
      : 'no-cache',
    vary: 'accept-encoding',
  })
  return serve(app, ['console'], '/', { headersOf, isConsole: true })
}

async function serve(
  app: FastifyInstance,
  names: readonly string[],
  prefix: string,
  { headersOf, isConsole }: ServeOptions,
): Promise<void> {
  const roots = names.flatMap((name) => builtFolder(name) ?? [])
  if (roots.length === 0) return
  // Loaded when a listener opens, so that applications with the plugin do not pay for them.
  const { default: send } = await import('@fastify/send')
  const { default: negotiate } = await import('@fastify/accept-negotiator')
  // Both come from the size and time of a file, which may be the same in two releases of a package.
  const validators = { etag: !isConsole, lastModified: !isConsole }

  app.route<{ Params: { '*': string } }>({
    method: ['HEAD', 'GET'],
    url: `${prefix}*`,
    schema: { hide: true },
    async handler({ params, headers, raw }, reply) {
      const path = `/${params['*'] || 'index.html'}`
      const root = BUILT_PATH.test(path) && roots.find((each) => existsSync(each + path))
      if (!root) return reply.callNotFound()
      const encoding = isConsole && negotiate(headers['accept-encoding'] ?? '', ['br', 'gzip'])
      const isPacked = encoding && existsSync(root + path + EXTENSIONS[encoding])
      const file = isPacked ? path + EXTENSIONS[encoding] : path
      const result = await send(raw, file, { root, ...validators })
      if (result.type === 'directory') return reply.callNotFound()
      if (result.type === 'error') throw result.metadata.error
      const type = send.mime.getType(path) ?? 'application/octet-stream'
      return reply
        .code(result.statusCode)
        .headers({ ...result.headers, ...headersOf(path) })
        .headers(isPacked ? { 'content-encoding': encoding } : {})
        .type(send.isUtf8MimeType(type) ? `${type}; charset=utf-8` : type)
        .send(result.stream)
    },
  })
}

/**
 * Returns the path of a folder of the build, seen from the sources or from `dist/`; undefined where it was not built.
 *
 * @param name `page`, `client`, `console`.
 */
export function builtFolder(name: string): string | undefined {
  for (const path of [`../../${name}`, `../../dist/${name}`]) {
    const folder = fileURLToPath(new URL(path, import.meta.url))
    if (folder.includes('dist') && existsSync(folder)) return folder
  }
  return undefined
}
