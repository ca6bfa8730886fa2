import type { UserEdit } from './acl-file.ts'
import type { Fleet } from './fleet.ts'
import { PROBED_CHANNELS, PROBED_ROLES, SERVICE } from './names.ts'

/** Whose file is edited, and when. Successive faults use them in turn. */
const VARIANTS = [
  { isEverywhere: false, isStopped: true },
  { isEverywhere: true, isStopped: false },
  { isEverywhere: false, isStopped: false },
  { isEverywhere: true, isStopped: true },
] as const

/**
 * The operator narrows, deletes and adds a role and rotates a password in the ACL file of one gateway or of all, and restarts them.
 * Before the restart a command changes another role, whose line in the edited files is stale from then on.
 */
export async function editAcl(fleet: Fleet, isEmptied: boolean, serial: number): Promise<void> {
  const { isEverywhere, isStopped } = VARIANTS[serial % VARIANTS.length] ?? VARIANTS[0]
  const [first = 0, ...others] = fleet.dice.shuffled(fleet.all)
  const other = others[0] ?? first
  const edited = isEverywhere ? [first, ...others] : [first]
  const { narrowed, deleted, untouched } = PROBED_ROLES
  const oneChannel = (): string[] => [fleet.dice.pick(PROBED_CHANNELS)]
  for (const role of [narrowed, deleted, untouched])
    await fleet.command(first, { type: 'role', role, channels: PROBED_CHANNELS })
  const edits: UserEdit[] = [
    { type: 'role', role: narrowed, channels: oneChannel() },
    { type: 'delete-role', role: deleted },
    { type: 'role', role: fleet.unique('added'), channels: oneChannel() },
    { type: 'password', user: SERVICE.user, password: fleet.unique('password') },
  ]
  const makeStale = (): Promise<void> =>
    fleet.command(other, { type: 'role', role: untouched, channels: oneChannel() })

  if (isStopped) {
    // One gateway stops first, so that its file misses the command.
    await fleet.stopSynced([first])
    await makeStale()
    if (isEverywhere && !isEmptied) await fleet.stop(others)
  } else {
    await fleet.editFiles(edited, edits)
    // This triggers acl-autosave, which must not overwrite the edits.
    await makeStale()
  }
  if (isEmptied) await fleet.stopAllAndEmptyUpstream()
  if (isStopped) await fleet.editFiles(edited, edits)

  if (isEmptied || isStopped) {
    await fleet.startTogether(fleet.dice.shuffled(isEmptied ? fleet.all : edited))
    return
  }
  for (const at of edited) {
    await fleet.stop([at])
    await fleet.start(at)
  }
}
