import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf, itemsOf } from '../../fleet/upstream/replies.ts'
import type { Profile } from '../store.ts'

/** The formats are described in scripts.ts. All texts are byte strings. */
export function writeProfile({ info, state }: Profile): string {
  return `${info?.length ?? '-'} ${state?.length ?? '-'} ${info ?? ''}${state ?? ''}`
}

function readProfile(text: string): Profile {
  const [header = '', infoLength = '-', stateLength = '-'] = /^(\S+) (\S+) /.exec(text) ?? []
  const middle = header.length + (Number(infoLength) || 0)
  return {
    info: infoLength === '-' ? undefined : text.slice(header.length, middle),
    state: stateLength === '-' ? undefined : text.slice(middle),
  }
}

/** Reads the fields and values of a room's hash. */
export function readMembers(reply: RespValue | undefined): [string, Profile][] {
  const items = itemsOf(reply)
  const members: [string, Profile][] = []
  for (let at = 0; at + 1 < items.length; at += 2) {
    const line = textOf(items[at + 1])
    members.push([textOf(items[at]), readProfile(line.slice(line.indexOf(' ') + 1))])
  }
  return members
}

/** Reports whether a message of a companion channel names this origin. */
export function hasOrigin(bytes: Buffer, origin: string): boolean {
  const end = `0 ${origin}`
  return bytes.toString('latin1', bytes.length - end.length) === end
}

/** Reads a message of a companion channel. Each change comes with the count after the whole message. */
export function* readChanges(
  bytes: Buffer,
): IterableIterator<[count: number, user: string, profile: Profile | undefined]> {
  let at = 0
  const take = (length: number): string => bytes.toString('latin1', at, (at += length))
  const takeNumber = (): number => Number(take(Math.max(0, bytes.indexOf(' ', at) + 1 - at)))
  const count = takeNumber()
  for (;;) {
    const [userLength, profileLength] = [takeNumber(), takeNumber()]
    // The changes end with a 0, or with no number, which reads as 0.
    if (!(userLength > 0 && profileLength >= 0)) return
    yield [
      count,
      take(userLength),
      profileLength === 0 ? undefined : readProfile(take(profileLength)),
    ]
  }
}
