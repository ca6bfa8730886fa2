import type { RespcastClient } from '../../client/client.ts'
import { deniedLine, NO_GRANT, NO_PRESENCE_GRANT } from '../../client/denial-text.ts'
import type { Denied } from '../../client/denial-text.ts'
import { COMMANDS } from '../../client/subscription/pushes.ts'

/** The causes that were printed for each client. */
const PRINTED = new WeakMap<object, Set<string>>()

const REMEDIES: Readonly<Record<string, string>> = {
  NOPRESENCE: 'declare it with presence: true, or add a presence directive on the server',
}

/** Tells the developer the cause of a denial of which the page shows only a text for people. Revocations are not mistakes. */
export async function warnOfSetup(client: RespcastClient, denial: Denied): Promise<void> {
  const { code, name, message, reason, presence, publish } = denial
  const printed = PRINTED.get(client) ?? new Set()
  // The rows of a table have one cause.
  const key = JSON.stringify([code, presence, publish, name.split(':')[0]])
  if (reason !== undefined || code === 'LOST' || printed.has(key)) return
  PRINTED.set(client, printed.add(key))
  const remedy = code === 'NOPERM' ? await permissionCause(client, denial) : (REMEDIES[code] ?? '')
  if (remedy === undefined) return void printed.delete(key)
  const cause = remedy === NO_PRESENCE_GRANT ? remedy : `${message}${remedy && `: ${remedy}`}`
  console.warn(deniedLine(denial, cause))
}

/** Undefined for a revocation. */
async function permissionCause(
  client: RespcastClient,
  { nameBytes, kind, presence, publish }: Denied,
): Promise<string | undefined> {
  const command = presence ? 'presence|watch' : publish ? 'publish' : COMMANDS[kind].subscribe
  const verdict = await client.why(nameBytes, command).catch(() => 'channel')
  if (verdict === 'deny') return undefined
  if (verdict === 'ceiling')
    return "the server's jwt-ceiling lacks it. The server's log has the rule to add"
  if (publish) return `${NO_GRANT}. Check the channel's publish callback, or the token's grants`
  return presence
    ? NO_PRESENCE_GRANT
    : `${NO_GRANT}. Check the channel's name and subscribe callback, and that the page has authorize. If you mint tokens yourself, check their grants`
}
