import type { Server } from 'node:http'

interface Attached {
  readonly server: Server
  readonly close: () => Promise<void>
}

/** The latest instance on a Connect application, by its `dir`. */
const latest = new Map<string, Attached>()

/**
 * Stops the instance on a Vite server that this one replaces. At a restart, Vite awaits the plugins of the new server before it closes
 * the old one, so waiting for the folder and the RESP port would never end.
 */
export async function replaceViteInstance(dir: string, next: Attached): Promise<void> {
  if (next.server.listening || middlewareOf(next.server) === undefined) return
  const previous = latest.get(dir)
  latest.set(dir, next)
  if (previous && middlewareOf(previous.server)?.some((name) => name.startsWith('vite')))
    await previous.close()
}

/** The names of the middleware of a Connect application. Vite names its own for plugins and debugging. */
function middlewareOf(server: Server): string[] | undefined {
  const [app] = server.listeners('request') as { stack?: { handle?: { name?: string } }[] }[]
  return Array.isArray(app?.stack) ? app.stack.map(({ handle }) => handle?.name ?? '') : undefined
}
