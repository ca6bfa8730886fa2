import { NOT_PUBLISHED } from '../../../../shared/protocol/texts.ts'
import { namesOf } from '../../../access/acl/authorize.ts'
import type { StateWrite } from '../../../presence/store.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { hasId } from '../pubsub/publish-request.ts'
import type { Command } from '../table.ts'
import { Transaction } from '../transaction.ts'
import type { Session } from './hook.ts'
import { countNew } from './subscriptions.ts'

const NEARLY_FULL = 'the upstream is nearly full'

/** What an id, or a kept message besides its payload, takes in the upstream, roughly. */
const ENTRY_BYTES = 250

/** The error line if a token session's command would add to an upstream that has no room for it. */
export function memoryError(
  session: Session,
  command: Command,
  request: Request,
): ErrorLine | undefined {
  const { client, server } = session
  const { pageMemory } = server
  if (pageMemory === undefined || client.identity.token === undefined) return undefined
  // The room may have gone since its commands were queued.
  for (const queued of (command.isExec && Transaction.of(client)?.queue) || []) {
    const error = memoryError(session, queued.command, queued.request)
    if (error !== undefined) return error
  }
  if (command.publishes) {
    const isKept = server.history.rules.match(request.name(request.count - 2)) !== undefined
    if (!isKept && !hasId(request)) return undefined
    // Users go on talking in a full upstream, where history and ids have stopped growing.
    if (client.isGuest && !pageMemory.hasRoom(true, 'passing'))
      return rejected(session, `${NOT_PUBLISHED}: ${NEARLY_FULL}`)
    pageMemory.add(ENTRY_BYTES + (isKept ? request.length(request.count - 1) : 0))
    return undefined
  }
  if (!command.reads || pageMemory.hasRoom(client.isGuest, 'held')) return undefined
  const holds = command.channels?.holds
  const isNewMember = (room: string): boolean =>
    server.presence.hasRule(room) &&
    server.presence.members.room(room)?.has(client.identity.user.name) !== true
  const joins =
    (holds === 'channel' || holds === 'follow') && namesOf(command.acl, request).some(isNewMember)
  return joins || countNew(server, command, request) > 0 ? rejected(session) : undefined
}

/** The same for a presence state. One that does not grow always passes. */
export function stateMemoryError(
  session: Session,
  room: string,
  { state, ttlMs }: StateWrite,
): ErrorLine | undefined {
  const { client, server } = session
  const { members } = server.presence
  const { name } = client.identity.user
  const member = members.room(room)?.get(name)
  // A state with a TTL is stored twice.
  const bytes = ttlMs === undefined ? state.length : 2 * state.length + ENTRY_BYTES
  if (server.pageMemory === undefined || bytes <= (member?.state?.length ?? 0)) return undefined
  if (!server.pageMemory.hasRoom(client.isGuest, ttlMs === undefined ? 'held' : 'passing'))
    return rejected(session)
  // The member may be at another gateway.
  if (member) members.countState(room, name, bytes)
  else server.pageMemory.add(bytes)
  return undefined
}

function rejected(
  { client, server }: Session,
  line: ErrorLine = `TRYAGAIN ${NEARLY_FULL}`,
): ErrorLine {
  const { id, address } = client.origin
  const sender = client.isGuest ? 'guest' : 'user'
  server.peerLog.write('upstreamMemory', () => ({ id, address, sender }))
  return line
}
