import { NOT_PUBLISHED } from '../../../../shared/protocol/texts.ts'
import type { GuestMessage } from '../../../history/guest-history.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import type { Request } from '../../../core/resp/request.ts'
import { PublishRequest } from '../pubsub/publish-request.ts'
import type { Command } from '../table.ts'
import { Transaction } from '../transaction.ts'
import type { Session } from './hook.ts'

/** The error line if a guest's command would add more to the history than guests have left. */
export function guestHistoryError(
  session: Session,
  command: Command,
  request: Request,
): ErrorLine | undefined {
  const { client, server } = session
  if (!client.isGuest) return undefined
  const messages = messagesOf(session, command, request)
  if (messages.length === 0 || server.guestHistory.hasRoom(messages)) return undefined
  const { id, address } = client.origin
  server.peerLog.write('guestHistory', () => ({ id, address }))
  return `${NOT_PUBLISHED}: guests have filled their part of the history`
}

/** Counts the messages of a guest's command. A command is checked after every wait, so call this only when it runs. */
export function countGuestHistory(session: Session, command: Command, request: Request): void {
  if (!session.client.isGuest) return
  for (const message of messagesOf(session, command, request))
    session.server.guestHistory.add(message)
}

function messagesOf(session: Session, command: Command, request: Request): GuestMessage[] {
  const { client, server } = session
  const transaction = command.isExec ? Transaction.of(client) : undefined
  if (transaction && !transaction.dirty)
    return transaction.queue.flatMap((one) => messagesOf(session, one.command, one.request))
  if (command.spec.publishes !== 'channel' || command.spec.onlyAsksHook) return []
  const channel = request.text(request.count - 2)
  const rule = server.history.rules.match(channel)
  const verdict = request instanceof PublishRequest ? request.verdict : undefined
  if (rule === undefined || verdict?.answer !== undefined) return []
  const payloadBytes = verdict?.payload?.length ?? request.length(request.count - 1)
  const senderBytes = rule.hasSender ? client.identity.user.name.length : 0
  return [{ channel, rule, payloadBytes, senderBytes }]
}
