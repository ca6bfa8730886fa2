import type { Signature } from '../signature.ts'

const TOMBSTONE = /^-([0-9a-f]{16}):(\S{1,64})$/

/** Most bytes of a tombstone. */
export const TOMBSTONE_BYTES = 82

/** States that a gateway has stopped for good. An id belongs to one process, so a replayed tombstone is still true. */
export function encodeTombstone(namespace: string, signature: Signature, id: string): string {
  return `-${id}:${signature.sign(signedText(namespace, id))}`
}

/** @returns The id of the gateway; undefined if the text is malformed or its signature is not valid. */
export function decodeTombstone(
  namespace: string,
  signature: Signature,
  text: string,
): string | undefined {
  const [, id, mac = ''] = TOMBSTONE.exec(text) ?? []
  if (id === undefined) return undefined
  return signature.problemOf(signedText(namespace, id), mac) === undefined ? id : undefined
}

function signedText(namespace: string, id: string): string {
  return `tombstone:${namespace}:${id}`
}
