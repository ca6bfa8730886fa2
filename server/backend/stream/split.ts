import { utf8Bytes } from '../../../shared/base/bytes.ts'

/** Leaves room for a frame's other fields and its channel within the default `http-max-payload`. */
const MAX_BYTES = 60_000

/** Reports whether JSON text fits one frame. */
export function fitsFrame(json: string): boolean {
  // A character takes at most three bytes, so ordinary batches need no measuring.
  return json.length * 3 < MAX_BYTES || (json.length < MAX_BYTES && requestBytes(json) <= MAX_BYTES)
}

/** Cuts JSON text into parts that each fit a frame as a string. */
export function* partsOf(json: string): Generator<{ part: string; more?: true }> {
  for (let at = 0; at < json.length;) {
    let part = json.slice(at, at + MAX_BYTES)
    for (let bytes; (bytes = requestBytes(JSON.stringify(part))) > MAX_BYTES;)
      part = part.slice(0, Math.floor((part.length * MAX_BYTES) / bytes))
    at += part.length
    yield at < json.length ? { part, more: true } : { part }
  }
}

/** The backend API carries a frame as a JSON string, which escapes it once more. */
function requestBytes(json: string): number {
  return utf8Bytes(JSON.stringify(json)).length
}
