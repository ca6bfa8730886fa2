import type { Acl } from '../../access/acl/create.ts'
import type { Client } from '../../access/client/client.ts'
import { ClientTable } from '../../access/client/clients.ts'
import { CLOSES } from '../../access/client/close.ts'
import { ClientEviction } from '../../access/client/eviction.ts'
import { transportLimits } from '../../access/client/limits.ts'
import { applyUserChanges } from '../../access/client/lost-subscriptions.ts'
import { OutputGuard } from '../../access/client/output-limits.ts'
import { PublicLimits } from '../../access/client/public-limits.ts'
import { ReloadSlots } from '../../access/client/reload-slots.ts'
import { ReplyRates } from '../../access/client/reply-rates.ts'
import { SubscriptionRates } from '../../access/client/subscription-rates.ts'
import { ArenaPool } from '../../core/delivery/arenas.ts'
import { Flusher } from '../../core/delivery/flusher.ts'
import { Turn } from '../../core/delivery/turn.ts'
import { Admission } from '../../net/transport/admission.ts'
import { RoundRobin } from '../../net/transport/round-robin.ts'
import type { Environment } from './environment.ts'

export type Connections = ReturnType<typeof createConnections>

/** The clients, their limits, and the output path to their sockets. */
export function createConnections(host: Environment & Acl, arenas = new ArenaPool()) {
  const { atEndOfTurn, clock, config, counters, node, peerLog, scheduler, users } = host
  const nowMs = (): number => clock.monotonicMs()
  const clients = new ClientTable(clock, scheduler, node.number, node.idOffset)
  clients.onClosed(({ origin: { id, address } }, cause) => {
    counters.countClose(cause.name)
    peerLog.write('clientClosed', () => ({ id, address, cause: cause.name }))
    if (cause.name === CLOSES.messageTooLarge.name)
      peerLog.write('commandTooLarge', () => ({ id, address, reason: cause.close?.reason }))
  })
  users.onChange((changes) => applyUserChanges(clients, changes))
  const publicLimits = new PublicLimits(host)
  const limited = { ...host, clients, publicLimits }
  const guard = new OutputGuard(limited)
  const eviction = new ClientEviction(limited)
  const deliveryTurn = new Turn(arenas)
  return {
    arenas,
    clients,
    deliveryTurn,
    eviction,
    guard,
    publicLimits,
    admission: new Admission(limited),
    flusher: new Flusher<Client>({
      atEndOfTurn,
      counters,
      eviction,
      guard,
      nowMs,
      turn: deliveryTurn,
      check: () => node.checkLease(),
    }),
    limits: transportLimits(config),
    reloadSlots: new ReloadSlots(clock, host.random),
    replyRates: new ReplyRates(clock, publicLimits, counters),
    subscriptionRates: new SubscriptionRates(clock, publicLimits),
    turns: new RoundRobin({ atEndOfTurn, nowMs }),
  }
}
