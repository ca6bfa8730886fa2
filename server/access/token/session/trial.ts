import { mayLoseSubscriptions } from '../../acl/impact.ts'
import type { UserChange } from '../../acl/users.ts'
import type { Client } from '../../client/client.ts'
import { lostSubscriptions, ruleOfOwner, ruleOfSession } from '../../client/lost-subscriptions.ts'
import { isBoundBy, type CompiledGrant } from '../grant/grants.ts'
import type { SessionHost } from './host.ts'

/** `unsubscribed`: the connection stays open, and loses subscriptions. */
export type Fate = 'kept' | 'closed' | 'unsubscribed'

/**
 * Predicts what a change of a stored user would do to each connection, without making it.
 *
 * @returns A function that gives undefined for a connection which does not depend on that user.
 */
export function changeTrial(
  { name, before, after }: UserChange,
  { authenticator, catalog, config }: SessionHost,
  grantOf: (client: Client) => CompiledGrant | undefined,
): (client: Client) => Fate | undefined {
  const names = new Set([name])
  const trial = authenticator.grants.assuming(name, after)
  const mayLose = before !== undefined && (!after || mayLoseSubscriptions(before, after))
  const ownerRule = ruleOfOwner(name, after)

  const ofSession = (client: Client, grant: CompiledGrant): Fate | undefined => {
    const isBound = isBoundBy(grant, names)
    if (!isBound && !grant.roles.some((role) => `role:${role}` === name)) return undefined
    if (isBound && before && !after) return 'closed'
    const identity = trial.identityOf(trial.recompile(grant))
    const rule = ruleOfSession({ identity, overlay: client.overlay }, catalog)
    if (lostSubscriptions(client, rule).length === 0) return 'kept'
    return client.isWeb && config.choice('ws-revocation') !== 'close' ? 'unsubscribed' : 'closed'
  }
  const ofPasswordUser = (client: Client): Fate | undefined => {
    if (mayLose && lostSubscriptions(client, ownerRule).length > 0) return 'closed'
    if (client.identity.user.name !== name) return undefined
    return after ? 'kept' : 'closed'
  }
  return (client) => {
    if (!client.authenticated) return undefined
    const grant = grantOf(client)
    return grant ? ofSession(client, grant) : ofPasswordUser(client)
  }
}
