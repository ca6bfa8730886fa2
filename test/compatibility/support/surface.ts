import type { Server } from './server.ts'

/** An HTTP request without credentials, and the status of its response. */
export interface Route {
  readonly listener: 'public' | 'admin'
  readonly method: string
  readonly path: string
  readonly status: number
}

/** `surface.json`: the public names of a release. */
export interface Surface {
  /** By import specifier. */
  readonly exports: Readonly<
    Record<string, { readonly values: readonly string[]; readonly types: readonly string[] }>
  >
  /** Specifiers of exported files that are not modules to import. */
  readonly files: readonly string[]
  readonly directives: readonly string[]
  readonly commands: readonly string[]
  readonly routes: readonly Route[]
  /** `<name> <type>`. */
  readonly metrics: readonly string[]
}

/** Lists commands, and subcommands as `acl|list`. */
export async function commandsOf(server: Server): Promise<string[]> {
  return ((await server.run('COMMAND', 'LIST')) as readonly string[]).toSorted()
}

/** Lists the server's own metrics. Those of the process depend on the platform. */
export async function metricsOf(server: Server): Promise<string[]> {
  const text = await (await fetch(`http://127.0.0.1:${server.adminPort}/metrics`)).text()
  return [...text.matchAll(/^# TYPE (respcast_.*)$/gm)].map(([, metric = '']) => metric).toSorted()
}

/** Sends each request, and returns it with the status of the response. */
export async function requestAll(
  server: Server,
  requests: readonly Omit<Route, 'status'>[],
): Promise<Route[]> {
  const routes: Route[] = []
  for (const { listener, method, path } of requests) {
    const port = listener === 'public' ? server.httpPort : server.adminPort
    const headers = path.startsWith('/admin/') ? { 'x-forwarded-proto': 'https' } : {}
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { method, headers })
    await response.body?.cancel()
    routes.push({ listener, method, path, status: response.status })
  }
  return routes
}
