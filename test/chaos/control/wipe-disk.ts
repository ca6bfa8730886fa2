import type { OrderKind } from '../checker/control-history.ts'
import type { Fleet } from './fleet.ts'
import { PROBED_CHANNELS, PROBED_ROLES, SERVICE } from './names.ts'
import { GHOST } from './orders.ts'

/** The ways in which the gateways with the older state come back. Successive faults use them in turn. */
const RETURNS = [
  'together',
  'upstream-emptied-again',
  'one-by-one',
  'all-restart',
  'early',
] as const

/**
 * One gateway restarts with a new disk and takes revocations and edits while the gateways with the older state are down.
 * Afterwards all revocations must be in effect, and the later edit of each user.
 */
export async function wipeDisk(fleet: Fleet, isEmptied: boolean, serial: number): Promise<void> {
  const [wiped = 0, ...holders] = fleet.dice.shuffled(fleet.all)
  const way = RETURNS[serial % RETURNS.length]
  const { narrowed, deleted, untouched } = PROBED_ROLES
  const unknown = fleet.unique('unknown')
  const bans = (): OrderKind[] =>
    Array.from({ length: 4 }, () => ({ type: 'revoke-sub', sub: fleet.unique(`${GHOST}wipe`) }))
  const rotation = (): OrderKind => {
    return { type: 'password', user: SERVICE.user, password: fleet.unique('password') }
  }
  const grant = (role: string): OrderKind => ({ type: 'role', role, channels: PROBED_CHANNELS })
  const narrow = (role: string): OrderKind => {
    return { type: 'role', role, channels: [fleet.dice.pick(PROBED_CHANNELS)] }
  }

  // The older state has more edits of each role than the newer one, so a version that counts edits picks the wrong one.
  const contested = [narrowed, deleted, unknown]
  const older = [
    ...bans(),
    ...[...contested, ...contested].map(grant),
    narrow(untouched),
    rotation(),
  ]
  await fleet.command(holders[0] ?? wiped, ...older)
  if (isEmptied) await fleet.stopAllAndEmptyUpstream()
  else await fleet.stopSynced(fleet.all)
  fleet.wipeDisk(wiped)

  const newer: OrderKind[] = [
    ...bans(),
    narrow(narrowed),
    { type: 'delete-role', role: deleted },
    // The initial ACL file does not have this role.
    { type: 'delete-role', role: unknown },
    ...(fleet.dice.oneIn(2) ? [rotation()] : []),
  ]
  const takeChanges = async (): Promise<void> => {
    await fleet.start(wiped)
    await fleet.command(wiped, ...newer)
  }
  if (way === 'early') {
    await Promise.all([takeChanges(), fleet.startTogether(holders)])
    return
  }
  await takeChanges()
  if (way === 'together') await fleet.startTogether(holders)
  else if (way === 'one-by-one') for (const at of holders) await fleet.start(at)
  else {
    // The newer changes are then only on the new disk, or there and in the upstream.
    if (isEmptied && way === 'upstream-emptied-again') await fleet.stopAllAndEmptyUpstream()
    else await fleet.stop([wiped])
    await fleet.startTogether([...holders, wiped])
  }
}
