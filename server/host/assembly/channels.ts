import { Client } from '../../access/client/client.ts'
import { CLOSES } from '../../access/client/close.ts'
import { LossNotices } from '../../access/client/loss-notice.ts'
import { OutageNotices } from '../../access/client/outage-notice.ts'
import { BlockedReads } from '../../history/blocked-reads.ts'
import { Bursts } from '../../history/bursts.ts'
import { createHistory } from '../../history/create.ts'
import { Followers } from '../../history/followers.ts'
import { GuestHistory } from '../../history/guest-history.ts'
import { SnapshotFile } from '../../history/snapshot/snapshot-file.ts'
import { usageOf } from '../../history/usage.ts'
import { PublishHooks } from '../../hook/hooks.ts'
import { Presence } from '../../presence/presence.ts'
import type { Tokens } from '../../access/token/tokens.ts'
import { PageMemory } from '../../fleet/upstream/page-memory.ts'
import type { Connections } from './connections.ts'
import type { Environment } from './environment.ts'
import type { Fleet } from './fleet.ts'
import type { Routing } from './routing.ts'
import { Sweeper } from './sweeper.ts'

export type Channels = ReturnType<typeof createChannels>

/** What rules add to a channel: history, presence and publish hooks. */
export function createChannels(host: Environment & Connections & Routing & Tokens & Fleet) {
  const { broker, clock, config, control, dataLine, flusher, log, peerLog, registry, scheduler } =
    host
  const stored = { broker, clock, config, control, line: dataLine, peerLog, registry, scheduler }
  const history = createHistory({
    ...stored,
    log,
    sharedClock: host.sharedClock,
    atEndOfTurn: (callback) => flusher.beforeWrites(callback),
  })
  const snapshot = new SnapshotFile({ ...host, history, ids: broker.memoryIds })
  const blockedReads = new BlockedReads(history)
  const bursts = new Bursts(clock)
  host.clients.onClosed(({ output }) => bursts.end(output))
  const followers = new Followers({
    blockedReads,
    bursts,
    clock,
    registry,
    scheduler,
    store: history,
    turn: host.deliveryTurn,
    unrecorded: (follower) => follower instanceof Client && follower.close(CLOSES.upstreamGap),
  })
  const presence = new Presence({ ...stored, catalog: host.table.catalog, tokens: host.tokens })
  const gateways = (): number =>
    1 + control.nodes.filter(({ leaseEndsMs }) => leaseEndsMs > clock.monotonicMs()).length
  const pageMemory = dataLine && new PageMemory({ clock, line: dataLine, presence, gateways })
  const maxMemoryBytes = (): number => usageOf(history, config).maxMemoryBytes
  const guestHistory = new GuestHistory({ clock, maxMemoryBytes, gateways })
  const outageNotices = new OutageNotices({ ...host, history, presence })
  const hooks = new PublishHooks(host)
  const sweeper = new Sweeper(host)
  return {
    blockedReads,
    followers,
    guestHistory,
    history,
    hooks,
    lossNotices: new LossNotices({ clock, control, followers, registry }),
    outageNotices,
    pageMemory,
    presence,
    snapshot,
    sweeper,
  }
}
