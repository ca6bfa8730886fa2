import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createDataDirectory } from '../support/data-directory.ts'
import { SURFACE } from '../support/releases.ts'
import { startProcess, type Server } from '../support/server.ts'
import { commandsOf, metricsOf, requestAll, type Route, type Surface } from '../support/surface.ts'
import { load, newFolder, writeJson, type Recording } from './recording.ts'

/** Requests to try on both listeners, besides the files of the client library. Add the routes of a new release here. */
const REQUESTS = [
  ...['/', '/ws', '/events', '/openapi.json', '/livez', '/readyz', '/metrics', '/console.json'].map(
    (path) => ({ method: 'GET', path }),
  ),
  ...['/publish', '/publish/news'].map((path) => ({ method: 'POST', path })),
  ...['/events', '/publish', '/publish/news'].map((path) => ({ method: 'OPTIONS', path })),
  ...['GET', 'OPTIONS'].flatMap((method) =>
    ['/history', '/history/chat:1'].map((path) => ({ method, path })),
  ),
  ...['POST', 'OPTIONS'].map((method) => ({ method, path: '/presence/chat:1' })),
  { method: 'GET', path: '/client/stream.js' },
  { method: 'GET', path: '/healthz' },
  ...['/', '/ws', '/readyz', '/metrics', '/console.json'].map((path) => ({
    method: 'GET',
    path: `/admin${path}`,
  })),
  { method: 'POST', path: '/admin/api/publish' },
]

/** Records the public names of a release. */
export async function recordSurface(recording: Recording): Promise<void> {
  const { root, target } = recording
  const dir = newFolder(recording)
  createDataDirectory(dir, { hasHistory: true, exposesAdmin: true })
  const server = await startProcess(root, { dir })
  const { directiveNames } = (await load(root, 'server/foundation/config/directives.ts')) as {
    directiveNames: () => Iterable<[string, unknown]>
  }
  const surface: Surface = {
    ...(await exportsOf(root)),
    directives: [...directiveNames()].map(([name]) => name).toSorted(),
    commands: await commandsOf(server),
    routes: await routesOf(recording, server),
    metrics: await metricsOf(server),
  }
  await server.stop()
  writeJson(join(target, SURFACE), surface)
}

async function routesOf({ root }: Recording, server: Server): Promise<Route[]> {
  const table = await load(root, 'shared/operations/table.ts')
  const { OPERATION_NAMES } = table as { OPERATION_NAMES: readonly string[] }
  const operations = OPERATION_NAMES.map((name) => ({ method: 'POST', path: `/api/${name}` }))
  const bundles = readdirSync(join(root, 'dist/client'))
    .filter((name) => name.endsWith('.js'))
    .map((name) => ({ method: 'GET', path: `/client/${name}` }))
  const requests = (['public', 'admin'] as const).flatMap((listener) =>
    [...REQUESTS, ...bundles, ...operations].map((request) => ({ listener, ...request })),
  )
  return (await requestAll(server, requests)).filter(({ status }) => status !== 404)
}

async function exportsOf(root: string): Promise<Pick<Surface, 'exports' | 'files'>> {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, string | { types: string; default: string }>
  }
  const exports: Record<string, Surface['exports'][string]> = {}
  const files: string[] = []
  for (const [subpath, entry] of Object.entries(manifest.exports)) {
    const specifier = `respcast${subpath.slice(1)}`
    if (typeof entry === 'string') {
      files.push(specifier)
      continue
    }
    const declared = declaredNames(join(root, entry.types))
    // The client also exports code to the bindings, under generated names that no release promises.
    const values = Object.keys(await load(root, entry.default)).filter(
      (name) => subpath !== './client' || declared.includes(name),
    )
    const types = declared.filter((name) => !values.includes(name))
    exports[specifier] = { values: values.toSorted(), types: [...new Set(types)].toSorted() }
  }
  return { exports, files }
}

/** Lists the names that a generated declaration file exports. */
function declaredNames(path: string): string[] {
  const text = readFileSync(path, 'utf8')
  const groups = (pattern: RegExp): string[] =>
    [...text.matchAll(pattern)].map(([, group = '']) => group)
  return [
    ...groups(/^export (?:declare )?(?:interface|type|class|function|const) (\w+)/gm),
    ...groups(/^export (?:type )?\{([^}]*)\}/gm).flatMap(
      (list) => list.match(/\w+(?=\s*(?:,|$))/g) ?? [],
    ),
    ...groups(/^export (?:type )?\* from '(.+)\.[jt]s'/gm).flatMap((module) =>
      declaredNames(join(dirname(path), `${module}.d.ts`)),
    ),
  ]
}
