type Method = (...args: unknown[]) => unknown

/** Wraps a method of one object. @returns A function that undoes this, and keeps any wrapper that was added later. */
export function wrapMethod<Target extends object>(
  target: Target,
  name: keyof Target,
  wrapper: (original: Method, args: unknown[]) => unknown,
): () => void {
  const own = Object.getOwnPropertyDescriptor(target, name)
  const original = (target[name] as Method).bind(target)
  let isActive = true
  const value: Method = (...args) => (isActive ? wrapper(original, args) : original(...args))
  Object.defineProperty(target, name, { value, configurable: true, writable: true })
  return () => {
    isActive = false
    if (target[name] !== value) return
    if (own) Object.defineProperty(target, name, own)
    else Reflect.deleteProperty(target, name)
  }
}
