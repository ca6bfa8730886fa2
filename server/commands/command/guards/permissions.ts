import { withDenialCause } from '../../../../shared/protocol/texts.ts'
import { authorize, denialText, type Denial } from '../../../access/acl/authorize.ts'
import type { Client } from '../../../access/client/client.ts'
import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { ArgumentList, type Request } from '../../../core/resp/request.ts'
import type { Services } from '../context.ts'
import { logCeilingDenial, logDenial } from '../denials.ts'
import type { Command } from '../table.ts'

/** The error line of a command that a client may not run. The denial goes to the ACL log. */
export function permissionError(
  services: Services,
  client: Client,
  command: Command,
  request: Request,
): ErrorLine | undefined {
  const denial = denialOf(client, command, request)
  if (denial === undefined) return undefined
  logDenial(services, client, denial)
  logCeilingDenial(services, client, { entry: command.acl, request }, denial)
  const text = denialText(client.identity.user, denial)
  const cause = services.explainer.denialCause(client, command.acl, denial)
  return cause === undefined ? text : withDenialCause(text, cause)
}

/** Authorizes a command, and the one that it runs or reveals the result of. */
export function denialOf(client: Client, command: Command, request: Request): Denial | undefined {
  const denial = authorize(client.identity, client.overlay, command.acl, request)
  return denial ?? (command.actsForAnother ? otherDenial(client, command, request) : undefined)
}

function otherDenial(client: Client, command: Command, request: Request): Denial | undefined {
  const { reveals } = command.spec
  if (reveals) {
    const entry = command.table.catalog.get(reveals.command)
    const read = ArgumentList.of(reveals.command, request.text(reveals.channelAt))
    return authorize(client.identity, client.overlay, entry, read)
  }
  const inner = command.innerOf(request)
  // The handler rejects what is no command.
  if (!inner?.command?.accepts(inner.request.count)) return undefined
  return authorize(client.identity, client.overlay, inner.command.acl, inner.request)
}
