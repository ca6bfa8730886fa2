import { createHash } from 'node:crypto'
import { atEndOfTurn } from './clock.ts'
import { RequestPayload } from './command/pubsub/publish.ts'
import { payloadOf, Segment } from './delivery/segment.ts'
import { ArgumentList } from './resp/request.ts'

const kept: object[] = []

/**
 * Keeps objects for the life of the process, and with them one of each kind that lives only while a message passes.
 *
 * V8 discards compiled code once no object is left of a shape that the code has seen. Its first collection in a quiet moment, some
 * 20 s after the start, then had the whole path of a message compiled again: 200 ms of CPU time over four seconds (Node 20.20).
 */
export function keepSpecimens(objects: readonly object[]): void {
  const request = ArgumentList.of('PUBLISH', '', '')
  const segment = new Segment()
  // The runtime's own buffers have another shape than those of `Buffer.alloc`.
  const buffer = createHash('sha256').digest()
  segment.append(buffer, undefined, payloadOf(buffer), Number.POSITIVE_INFINITY)
  segment.slice(0, segment.length, segment.length)
  kept.push(
    ...objects,
    segment,
    buffer,
    new RequestPayload(request),
    atEndOfTurn(() => {}),
  )
}
