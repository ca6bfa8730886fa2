import type { Acl } from '../../access/acl/create.ts'
import { Health } from '../../commands/command/server/health.ts'
import { Relay, type RelayHost } from '../../net/outbox/relay.ts'
import type { Stats } from '../../commands/stats/create.ts'
import type { Tokens } from '../../access/token/tokens.ts'
import type { Channels } from './channels.ts'
import type { CommandState } from './commands.ts'
import type { Connections } from './connections.ts'
import type { Environment } from './environment.ts'
import type { Fleet } from './fleet.ts'
import type { Routing } from './routing.ts'

type Subsystems = Environment &
  Acl &
  Connections &
  Routing &
  Tokens &
  Fleet &
  Channels &
  Stats &
  CommandState &
  RelayHost

/** The order in which the subsystems start and stop. */
export function lifecycle(core: Subsystems) {
  let hasStopped = false
  const health = new Health(core)
  const relay = core.config.text('outbox') === '' || core.isJob ? undefined : new Relay(core)
  return {
    health,
    hasStopped: (): boolean => hasStopped,

    /**
     * Loads the state that the first client needs: saved history, revocations, and the keys of the issuers.
     *
     * @param options `readOnly`: nothing is written, since `dir` may be that of a running server.
     * @throws RespcastError `ERR_CONFIG` if a key file cannot be used, `ERR_DATA_DIR` if revocations cannot be kept.
     */
    async start({ readOnly = false } = {}): Promise<void> {
      // First, so that a start that fails later saves it again.
      if (!readOnly) await core.snapshot.load()
      await core.openRevocations(readOnly)
      await core.authenticator.issuers.start()
      core.arenas.start(core.clock)
      core.guard.start()
      core.eviction.start()
      core.load.start()
      core.samples.start()
      if (readOnly) return
      core.aclFile.announceAutosave()
      core.control.start()
      core.history.start()
      core.presence.start()
      core.broker.start()
      core.sweeper.start()
      core.outageNotices.start(relay)
      core.startup.begin([core.brokerStatus, core.history, core.presence])
      health.start()
      relay?.start()
    },

    /** Ends all background work, after the writes in flight. Clients are the caller's. */
    async stop(): Promise<void> {
      if (relay) await relay.stop()
      core.startup.end()
      health.stop()
      core.arenas.stop()
      core.guard.stop()
      core.eviction.stop()
      core.gapNotices.stop()
      core.outageNotices.stop()
      core.load.stop()
      core.samples.stop()
      core.activity.stop()
      core.fence.stop()
      core.sweeper.stop()
      core.peerLog.flush()
      // Its peers then take the stop for a crash, and report the loss in its place.
      const lapses = core.node.isPublisher && core.outageNotices.holdsLoss
      await Promise.all([core.history.stop(), core.presence.stop(), core.control.stop(lapses)])
      await Promise.all([
        core.tokens.stop(),
        core.aclFile.close(),
        core.configFile.settled(),
        core.broker.stop(),
        core.hooks.stop(),
      ])
      hasStopped = true
      core.snapshot.save()
      core.locks.release()
    },
  }
}
