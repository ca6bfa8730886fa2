import { createAcl } from '../access/acl/create.ts'
import { loadUsers } from '../access/acl/startup.ts'
import { createChannels } from './assembly/channels.ts'
import { createCommandState, serveCommands } from './assembly/commands.ts'
import { createConnections } from './assembly/connections.ts'
import { createEnvironment, type CoreParts } from './assembly/environment.ts'
import { createFleet } from './assembly/fleet.ts'
import { lifecycle } from './assembly/lifecycle.ts'
import { localPublisher } from './assembly/local-publisher.ts'
import { createRouting } from './assembly/routing.ts'
import { createStats } from '../commands/stats/create.ts'
import { validateRolePattern } from '../access/token/grant/placeholders.ts'
import { createTokens } from '../access/token/tokens.ts'

/** Everything but the listeners. Each component asks only for the fields that it uses. */
export type Core = Readonly<ReturnType<typeof createCore>>

/**
 * The composition root. Each subsystem builds itself from those above it, and nothing runs until `start`.
 *
 * @throws RespcastError The configuration cannot be used; the message names the directive and the remedy.
 */
export function createCore(parts: CoreParts) {
  const env = createEnvironment(parts)

  // Pub/Sub on one server.
  const acl = createAcl(env, validateRolePattern)
  const connections = createConnections({ ...env, ...acl }, parts.arenas)
  const routing = createRouting({ ...env, ...connections }, parts.broker)
  const tokens = createTokens({ ...env, ...acl, ...connections, ...routing })
  const local = { ...env, ...acl, ...connections, ...routing, ...tokens }

  // These span all gateways, if there is an upstream.
  const fleet = createFleet(local, parts)
  const channels = createChannels({ ...local, ...fleet })

  // Commands can reach all of it.
  const stats = createStats({ ...local, ...channels }, parts.memory)
  const commandState = createCommandState({ ...local, ...fleet })
  const services = { ...local, ...fleet, ...channels, ...stats, ...commandState }
  const dispatcher = serveCommands(services)
  const publish = localPublisher(services)

  // Last, so that every subsystem is notified of the users.
  loadUsers(services)

  return { ...services, ...lifecycle({ ...services, dispatcher }), dispatcher, publish, services }
}
