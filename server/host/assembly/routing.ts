import { createBroker, type BrokerSetup } from '../../fleet/broker/create.ts'
import { GapNotices } from '../../access/client/gap-notice.ts'
import { SharedClock } from '../../fleet/control/shared-clock.ts'
import { deliveryOptions } from '../../core/pubsub/options.ts'
import { Registry } from '../../core/pubsub/registry.ts'
import { PatternDrops } from '../../access/token/session/costly-patterns.ts'
import type { Connections } from './connections.ts'
import type { Environment } from './environment.ts'

type RoutingHost = Environment & Connections

export type Routing = ReturnType<typeof createRouting>

/** The subscriptions, and the broker that routes messages to them: locally, or through the upstream. */
export function createRouting(
  host: RoutingHost,
  brokerOf = (registry: Registry) => configuredBroker(host, registry),
) {
  const { clients, clock, config, counters, deliveryTurn, log, scheduler } = host
  // The registry finds costly patterns during a delivery, but only its broker can unsubscribe them.
  const options = deliveryOptions(host, (pattern) => drops.add(pattern))
  const registry = new Registry(options, deliveryTurn)
  const { broker, status, controlLine, dataLine } = brokerOf(registry)
  const drops: PatternDrops = new PatternDrops({ broker, counters, log, registry }, scheduler)
  clients.onClosed((client) => {
    client.pendingNames?.cancel()
    const rest = registry.forget(client)
    if (rest) scheduler.repeat('subscription cleanup', rest)
  })
  return {
    broker,
    brokerStatus: status,
    controlLine,
    dataLine,
    registry,
    gapNotices: new GapNotices(clock, config, broker),
    /** For the times of tokens and revocations. */
    sharedClock: new SharedClock(clock, controlLine !== undefined),
  }
}

function configuredBroker(
  { clock, config, flusher, log, peerLog, random }: RoutingHost,
  registry: Registry,
): BrokerSetup {
  return createBroker({
    settings: config,
    clock,
    log,
    peerLog,
    random,
    registry,
    atEndOfTurn: (callback) => flusher.beforeWrites(callback),
    backpressure: (resume) => {
      if (flusher.isFull) flusher.whenRoom(resume)
      return flusher.isFull
    },
  })
}
