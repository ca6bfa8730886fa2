import type { Server } from 'node:http'

type Method = (...args: unknown[]) => unknown

/** Wraps a method of one server. @returns A function that undoes this, and keeps any wrapper that was added later. */
export function wrapMethod(
  server: Server,
  name: 'emit' | 'close' | 'closeIdleConnections',
  wrapper: (original: Method, args: unknown[]) => unknown,
): () => void {
  const own = Object.getOwnPropertyDescriptor(server, name)
  const original = (server[name] as Method).bind(server)
  let isActive = true
  const value: Method = (...args) => (isActive ? wrapper(original, args) : original(...args))
  Object.defineProperty(server, name, { value, configurable: true, writable: true })
  return () => {
    isActive = false
    if (server[name] !== value) return
    if (own) Object.defineProperty(server, name, own)
    else Reflect.deleteProperty(server, name)
  }
}
