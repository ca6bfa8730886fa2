/**
 * Wraps the reader of a file that may be replaced at any time. If it throws, the last good result stands in, and `onError` gets each new
 * message once. Before the first good result, the error is thrown.
 */
export function lastGood<T>(read: () => T, onError: (message: string) => void): () => T {
  let last: { readonly value: T } | undefined
  let reported: string | undefined
  return () => {
    try {
      last = { value: read() }
      reported = undefined
    } catch (error) {
      if (last === undefined) throw error
      const { message } = error as Error
      if (message !== reported) onError(message)
      reported = message
    }
    return last.value
  }
}
