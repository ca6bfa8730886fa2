import { concatBytes, utf8Bytes } from '../../base/bytes.ts'

/** Argument of a command: a text, which is sent as UTF-8, or bytes, which are sent unchanged. */
export type CommandArgument = string | Uint8Array

/**
 * Encodes a command: an array of bulk strings, in one buffer of the exact size.
 *
 * @param args The command's name first.
 */
export function encodeCommand(args: readonly CommandArgument[]): Uint8Array<ArrayBuffer> {
  const parts = args.flatMap((arg) => {
    const bytes = typeof arg === 'string' ? utf8Bytes(arg) : arg
    return [utf8Bytes(`$${bytes.length}\r\n`), bytes, utf8Bytes('\r\n')]
  })
  return concatBytes([utf8Bytes(`*${args.length}\r\n`), ...parts])
}
