import { pagePayload, SOCKET_KEY, withoutProof } from '../../../../shared/protocol/socket-proof.ts'
import { comesByHttp, type Client } from '../../../access/client/client.ts'
import type { Request } from '../../../core/resp/request.ts'
import { PublishRequest } from './publish-request.ts'

const KEY = Buffer.from(SOCKET_KEY)

/** The payload of a publishing command, if a hook or the check of an event's `socket` has changed it. */
export function changedPayload({ identity, origin }: Client, request: Request): Buffer | undefined {
  if (!identity.token && !comesByHttp(origin.transport)) return undefined
  const sent = request.bytes(request.count - 1)
  const replacement =
    identity.token && request instanceof PublishRequest ? request.verdict?.payload : undefined
  if (!(replacement ?? sent).includes(KEY)) return replacement
  // A page with a password, or without a login, sends its proof too.
  const bytes = identity.token ? pagePayload(sent, replacement) : withoutProof(sent).payload
  return bytes === sent ? undefined : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
