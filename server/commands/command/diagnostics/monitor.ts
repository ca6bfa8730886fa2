import { ADMIN } from '../container.ts'
import { PLAIN } from '../guards/description.ts'
import type { CommandData } from '../spec.ts'

/** MONITOR. */
export const monitor: CommandData = {
  ...ADMIN,
  arity: 1,
  since: '1.0.0',
  summary: 'Streams every command that the server receives, until RESET.',
  complexity: 'O(1)',
  guards: PLAIN,
  handler: ({ client, reply, server, inTransaction }) => {
    if (inTransaction) {
      reply.error("ERR MONITOR isn't allowed for DENY BLOCKING client")
      return
    }
    // Redis does not answer a client that is already in MONITOR.
    if (client.isMonitor) return
    server.monitors.add(client)
    reply.ok()
  },
}
