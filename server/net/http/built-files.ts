// Serves the pages and scripts of the build.

import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { FastifyInstance } from 'fastify'

type Headers = Readonly<Record<string, string>>

/** The build uses no other names. This rules out dot segments, and other spellings of a name. */
const BUILT_PATH = /^(\/[\w-]+(\.[\w-]+)*)+$/

/**
 * Serves folders of the build below one prefix, if they were built.
 *
 * @param headers Of each file.
 */
export async function serveFolders(
  app: FastifyInstance,
  names: readonly string[],
  prefix: string,
  headers: Headers = {},
): Promise<void> {
  const roots = names.flatMap((name) => builtFolder(name) ?? [])
  if (roots.length === 0) return
  // Loaded when a listener opens, so that applications with the plugin do not pay for it.
  const { default: send } = await import('@fastify/send')

  app.route<{ Params: { '*': string } }>({
    method: ['HEAD', 'GET'],
    url: `${prefix}*`,
    schema: { hide: true },
    async handler({ params, raw }, reply) {
      const path = `/${params['*'] || 'index.html'}`
      const root = BUILT_PATH.test(path) && roots.find((each) => existsSync(each + path))
      if (!root) return reply.callNotFound()
      const result = await send(raw, path, { root })
      if (result.type === 'directory') return reply.callNotFound()
      if (result.type === 'error') throw result.metadata.error
      const type = send.mime.getType(path) ?? 'application/octet-stream'
      return reply
        .code(result.statusCode)
        .headers({ ...result.headers, ...headers })
        .type(send.isUtf8MimeType(type) ? `${type}; charset=utf-8` : type)
        .send(result.stream)
    },
  })
}

/**
 * Returns the path of a folder of the build, seen from the sources or from `dist/`; undefined where it was not built.
 *
 * @param name `page` or `client`.
 */
export function builtFolder(name: string): string | undefined {
  for (const path of [`../../../dist/${name}`, `../../dist/${name}`]) {
    const folder = fileURLToPath(new URL(path, import.meta.url))
    if (folder.includes('dist') && existsSync(folder)) return folder
  }
  return undefined
}
