import { BackendError } from '../../../../shared/operations/error.ts'
import { call } from '../../../../shared/operations/operation.ts'
import { Connection } from '../remote/connection.ts'
import type { Target } from '../remote/target.ts'

/** At a gateway, each XTRIM waits for the other gateways. */
const CONNECTIONS = 8

/** Erases the history of a run's first channels. @returns A warning if some may remain. */
export async function erase(target: Target, stem: string, channels: number): Promise<string[]> {
  const connections = Array.from(
    { length: Math.min(CONNECTIONS, channels) },
    () => new Connection(() => target, { isRepeatable: true }),
  )
  let next = 0
  try {
    // Unlike XTRIM, this fails if published messages remain unrecorded.
    await call(connections[0] as Connection, 'XSCAN', '0', 'COUNT', '1')
    await Promise.all(
      connections.map(async (connection) => {
        while (next < channels) await call(connection, 'XTRIM', stem + next++, 'MAXLEN', '0')
      }),
    )
    return []
  } catch (error) {
    if (!(error instanceof BackendError)) throw error
    return [
      `The run's history was not erased: ${error.message.replace(/\.$/, '')}. It expires with its rule's age, or run: respcast erase-history '${stem}*'`,
    ]
  } finally {
    for (const connection of connections) connection.close()
  }
}
