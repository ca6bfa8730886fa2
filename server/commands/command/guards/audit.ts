import { escapeInvisible } from '../../../../shared/base/words.ts'
import type { CommandEntry } from '../../../foundation/audit/command-log.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { shown } from '../../../foundation/base/log.ts'
import type { Client } from '../../../access/client/client.ts'
import type { Request } from '../../../core/resp/request.ts'
import { keptArguments } from '../arguments.ts'
import type { CommandSpec, Services } from '../context.ts'
import { REDACTED, type Command } from '../table.ts'

const KEPT = { count: 64, bytes: 512 }

/** Results after which a change is, or may be, in effect. */
const APPLIED: readonly string[] = ['ok', 'unknown', 'MISCONF', 'NOREPLICAS']

/** Records a command with its {@link CommandEntry.result}. Only the first call counts. */
export type EndAudit = (result: string) => void

/** Writes administrative commands to their audit log and to the server's log. */
export class Auditor {
  readonly #server: Services
  /** The dispatcher never completes the commands of a closed client, but they take effect. */
  readonly #pending = new WeakMap<Client, Set<EndAudit>>()

  constructor(server: Services) {
    this.#server = server
    server.clients.onClosed((client) => {
      for (const end of this.#pending.get(client) ?? []) end('unknown')
    })
  }

  /** Call it before the handler, which may change the client's user. @returns Undefined if this form of the command only reads. */
  begin(client: Client, command: Command<CommandSpec>, request: Request): EndAudit | undefined {
    const server = this.#server
    const { isRead, warnings } = command.spec
    if (isRead?.(server, request)) return undefined
    const own = request.detach()
    const by = fromByteString(client.identity.user.name)
    let isEnded = false
    const end: EndAudit = (result) => {
      if (isEnded) return
      isEnded = true
      this.#pending.get(client)?.delete(end)
      const isApplied = APPLIED.includes(result)
      this.#write(command, {
        atMs: Math.floor(server.sharedClock.wallMs()),
        by,
        address: client.origin.address,
        node: server.control.self.id,
        command: command.name,
        arguments: argumentsOf(command, own, isApplied),
        result,
        warnings: isApplied && warnings ? warnings({ client, server }, own).map(warningText) : [],
      })
    }
    return end
  }

  /** Ensures that a command whose reply has to wait is recorded even if its client closes. */
  wait(client: Client, end: EndAudit): void {
    if (client.closed) end('unknown')
    else this.#pending.set(client, (this.#pending.get(client) ?? new Set()).add(end))
  }

  #write({ spec }: Command<CommandSpec>, entry: CommandEntry): void {
    const { commandLog, config, log, peerLog } = this.#server
    const { by, address, command, result, warnings } = entry
    const kind = spec.flags.includes('write') ? 'data' : 'admin'
    commandLog.append(kind, entry).catch((error: unknown) => {
      peerLog.write('auditFailed', () => ({ command, reason: String(error) }))
    })
    const args = shown(entry.arguments.join(' '), config.boolean('hide-user-data-from-log'))
    const fields = { by, address, command, arguments: args, result }
    if (kind === 'data') peerLog.write('dataCommand', () => fields)
    else log.info(fields, 'admin command')
    for (const warning of warnings) log.warn({ by, command }, warning)
  }
}

/** A rejected command is redacted as in MONITOR, since a misplaced secret may be why it failed. */
function argumentsOf(
  command: Command<CommandSpec>,
  request: Request,
  isApplied: boolean,
): string[] {
  const { auditSecret } = command.spec
  const show = (index: number): string => {
    if (!auditSecret || !isApplied) return command.shown(request, index)
    return auditSecret(request, index) ? REDACTED : request.text(index)
  }
  return keptArguments(request.count, show, KEPT)
    .slice(command.container ? 2 : 1)
    .map(fromByteString)
}

function warningText(warning: string): string {
  return escapeInvisible(fromByteString(warning.slice(0, KEPT.bytes)))
}
