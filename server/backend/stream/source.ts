/** The chunks of a stream, each a JSON value. */
export type StreamSource =
  | Iterable<unknown>
  | AsyncIterable<unknown>
  | { getReader(): SourceReader }

/** The part of a `ReadableStream`'s reader that a producer uses. */
export interface SourceReader {
  read(): Promise<{ readonly done?: boolean | undefined; readonly value?: unknown }>
  cancel(reason?: unknown): Promise<void>
}

/** Starts to read a source. @throws {TypeError} If it is not iterable, or is locked. */
export function readerOf(source: StreamSource): SourceReader {
  if (ArrayBuffer.isView(source)) throw new TypeError('chunks must be JSON values, not bytes')
  const object = Object(source) as StreamSource
  // A reader can cancel during a read, where an iterator would wait for the next chunk.
  if ('getReader' in object) return object.getReader()
  const iterator =
    Symbol.asyncIterator in object
      ? object[Symbol.asyncIterator]()
      : Symbol.iterator in object && object[Symbol.iterator]()
  if (!iterator)
    throw new TypeError('chunks must be an iterable, an async iterable or a ReadableStream')
  return {
    read: () => Promise.resolve(iterator.next()),
    cancel: async () => {
      await iterator.return?.()
    },
  }
}
