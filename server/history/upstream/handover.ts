import type { Clock } from '../../base/clock.ts'
import type { DataLink } from '../../upstream/data-link.ts'
import type { Control } from '../../control/control.ts'
import { isWorking, readMembers, type Member } from './members.ts'
import type { Recorder } from './recorder.ts'
import { CHECK_OUT } from './scripts.ts'

/** The longest waits at shutdown: for the last messages to be written, and for another recorder to take over. */
const WRITE_MS = 500
const SUCCESSOR_MS = 2_000
const POLL_MS = 10

interface HandoverParts {
  readonly clock: Clock
  readonly control: Pick<Control, 'self'>
  readonly link: Pick<DataLink, 'run'>
  readonly recorder: Pick<Recorder, 'state' | 'lagMs'> | undefined
}

/**
 * Leaves the members, and waits until this gateway's recorder can stop without a gap. A joining recorder learns its numbering from a working
 * one, so the last working one has to outlive that.
 */
export async function handOver({ clock, control, link, recorder }: HandoverParts): Promise<void> {
  const { id } = control.self
  const startMs = clock.monotonicMs()
  let others: readonly Member[] | undefined
  let writtenByMs = startMs + WRITE_MS
  let isAsking = false
  const ask = (): void => {
    isAsking = true
    link.run(CHECK_OUT, [id], (reply) => {
      isAsking = false
      others = readMembers(reply)
    })
  }
  const needsSuccessor = (): boolean =>
    isWorking(recorder) && others !== undefined && others.length > 0 && !others.some(isWorking)
  const isWaiting = (): boolean => {
    const nowMs = clock.monotonicMs()
    if (!needsSuccessor())
      return (others === undefined || (recorder?.lagMs ?? 0) > 0) && nowMs < writtenByMs
    // The successor does not have the messages from before it joined.
    writtenByMs = nowMs + WRITE_MS
    return nowMs < startMs + SUCCESSOR_MS
  }
  ask()
  while (isWaiting()) {
    await new Promise<void>((resolve) => clock.after(POLL_MS, resolve))
    if (!isAsking && needsSuccessor()) ask()
  }
}
