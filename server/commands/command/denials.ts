import { authorize, channelsOf, type Denial } from '../../access/acl/authorize.ts'
import { remedyFor } from '../../access/acl/remedy.ts'
import { fromByteString } from '../../foundation/base/byte-string.ts'
import { shown } from '../../foundation/base/log.ts'
import type { Client } from '../../access/client/client.ts'
import { describeClient } from '../../access/client/describe.ts'
import { channelVariableOf } from '../../foundation/config/starter/platform.ts'
import { ArgumentList } from '../../core/resp/request.ts'
import { rulesForCeiling, type Question } from '../../access/token/explain/fix.ts'
import type { Services } from './context.ts'

/** Adds a denied command to the ACL log. */
export function logDenial(
  { aclLog, clock }: Pick<Services, 'aclLog' | 'clock'>,
  client: Client,
  { reason, object }: Denial,
): void {
  aclLog.add(
    {
      reason,
      object,
      context: client.transaction ? 'multi' : 'toplevel',
      username: client.identity.user.name,
      clientInfo: describeClient(client, clock.monotonicMs()),
    },
    clock.wallMs(),
  )
}

/** Warns if a ceiling denies a channel that the token grants. The reply cannot say so, because the page reads it. */
export function logCeilingDenial(
  { config, peerLog }: Pick<Services, 'config' | 'peerLog'>,
  { id, identity }: Client,
  { entry, request }: Question,
  denial: Denial,
): void {
  if (denial.by !== 'ceiling') return
  const { ceiling, reason, object } = denial
  // The client library falls back to SUBSCRIBE.
  if (reason === 'command' && entry.name === 'xsubscribe') return
  const channel = reason === 'channel' ? object : channelsOf(entry, request)[0]
  if (channel === undefined) return
  const alone = ArgumentList.of(...entry.name.split('|'), channel)
  if (authorize({ ...identity, ceilings: [] }, undefined, entry, alone)) return
  const userData = (bytes: string): string =>
    shown(fromByteString(bytes), config.boolean('hide-user-data-from-log'))
  peerLog.write('ceilingDenied', () => ({
    id,
    user: userData(identity.user.name),
    command: entry.name,
    channel: userData(channel),
    ceiling: (ceiling.name === identity.user.name ? userData : fromByteString)(ceiling.name),
    fix: userData(
      remedyFor(
        ceiling.name,
        rulesForCeiling(ceiling, { entry, request: alone }),
        channelVariableOf(config, ceiling.name),
      ),
    ),
  }))
}
