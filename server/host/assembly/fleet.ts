import type { Acl } from '../../access/acl/create.ts'
import { Drain } from '../../access/client/drain.ts'
import { ClientFence } from '../../access/client/fence.ts'
import { SharedKills } from '../../access/client/shared-kills.ts'
import type { Control } from '../../fleet/control/control.ts'
import { createControl } from '../../fleet/control/create.ts'
import { nodeDigests, nodeFacts } from '../../commands/stats/node-facts.ts'
import type { Tokens } from '../../access/token/tokens.ts'
import type { Connections } from './connections.ts'
import type { CoreParts, Environment } from './environment.ts'
import type { Routing } from './routing.ts'

type FleetHost = Environment & Acl & Connections & Routing & Tokens

export type Fleet = ReturnType<typeof createFleet>

/** This server among other gateways: the control plane, the state that it shares, and the drain that hands clients over. */
export function createFleet(
  host: FleetHost,
  parts: Pick<CoreParts, 'control' | 'shutdown' | 'stopListening'>,
) {
  // The control plane announces a drain, and the drain asks it which gateways remain.
  const control = parts.control ?? configuredControl(host, () => drain)
  const drain: Drain = new Drain({
    ...host,
    control,
    refuse: () => {
      host.admission.drain()
      parts.stopListening?.()
    },
    end: parts.shutdown,
  })
  host.node.attach(control)
  const sharedKills = control.isAlone ? undefined : shareState(host, control)
  return { control, drain, fence: new ClientFence({ ...host, control }), sharedKills }
}

function configuredControl(host: FleetHost, drain: () => Drain): Control {
  const { authenticator, clients, clock, config, log, node, random, registry, scheduler } = host
  const { sharedClock, sharedUsers, tokens, worker } = host
  const described = { clients, clock, config, registry, sharedUsers, tokens, worker }
  const localStartMs = clock.wallMs()
  const digests = config.cached(nodeDigests)
  return createControl({
    clock,
    log,
    random,
    scheduler,
    sharedClock,
    settings: config,
    line: host.controlLine,
    journal: tokens.revocations.journal,
    local: registry.listing,
    describe: () => ({
      ...nodeFacts(
        { ...described, drain: drain(), issuers: authenticator.issuers },
        node.addresses,
        localStartMs - (sharedClock.skewMs ?? 0),
        digests,
      ),
      isPublisher: node.isPublisher,
      outageMs: node.outageMs,
    }),
  })
}

function shareState(
  { clients, clock, sharedRevocations, sharedUsers }: FleetHost,
  control: Control,
): SharedKills {
  const sharedKills = new SharedKills(clients, clock, () => control.upstreamMs)
  // A revocation that this gateway changes by itself has no command that would commit it.
  sharedRevocations.onUncommitted = (name) => {
    void control.commit({
      changes: [
        { key: `${sharedRevocations.prefix}:${name}`, value: sharedRevocations.valueOf(name) },
      ],
      actor: { user: '', address: '' },
      enforced: sharedRevocations.cutOf(name).then(() => 0),
      wait: { count: 0, ms: 0 },
    })
  }
  for (const part of [sharedUsers, sharedRevocations, sharedKills]) control.share(part)
  return sharedKills
}
