/** Rejects a wrong `signal` option, such as its controller, before any timer or source is started. @throws {TypeError} */
export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal != null && typeof signal.addEventListener !== 'function')
    throw new TypeError('signal must be an AbortSignal')
}
