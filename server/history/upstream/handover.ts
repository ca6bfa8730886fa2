import type { Clock } from '../../foundation/base/clock.ts'
import type { DataLine } from '../../fleet/upstream/data-line.ts'
import type { DataLink } from '../../fleet/upstream/data-link.ts'
import { itemsOf, numbersOf } from '../../fleet/upstream/replies.ts'
import type { Control } from '../../fleet/control/control.ts'
import { crashedRecorders, isWorking, readMembers } from './members.ts'
import type { Recorder } from './recorder.ts'
import { CHECK_OUT } from './scripts.ts'

/** Deadlines from the start of a handover: for publishes in flight, for a successor, and for the last messages to be written. */
const ANSWERED_MS = 1_000
const SUCCESSOR_MS = 2_000
const WRITTEN_MS = 3_000
/** Writes that the upstream has rejected for so long are given up. */
const REJECTED_MS = 500
const POLL_MS = 10

interface HandoverParts {
  readonly clock: Clock
  readonly control: Pick<Control, 'self'>
  readonly line: Pick<DataLine, 'isPublishing'>
  readonly link: Pick<DataLink, 'run'>
  readonly recorder: Pick<Recorder, 'state' | 'lagMs' | 'rejectedMs' | 'barrier'> | undefined
}

/** Leaves the members, and waits until this gateway's recorder can stop without a gap or the loss of an acknowledged message. */
export async function handOver(parts: HandoverParts): Promise<void> {
  const { clock, line, recorder } = parts
  const startMs = clock.monotonicMs()
  const until = async (deadlineMs: number, isDone: () => boolean): Promise<void> => {
    while (!isDone() && clock.monotonicMs() < startMs + deadlineMs) {
      await new Promise<void>((resolve) => clock.after(POLL_MS, resolve))
    }
  }
  // The last recorder stays only for members, so a gateway remains one until its publishes are answered.
  await until(ANSWERED_MS, () => !line.isPublishing)
  await until(SUCCESSOR_MS, checkOut(parts))
  if (recorder === undefined) return
  // A reply to PUBLISH can overtake the message on its way to the recorder, and a successor lacks those from before it joined.
  let heardMs = Infinity
  recorder.barrier(() => (heardMs = clock.monotonicMs()))
  const isWritten = (): boolean => clock.monotonicMs() - recorder.lagMs > heardMs
  await until(WRITTEN_MS, () => isWritten() || (recorder.rejectedMs ?? 0) >= REJECTED_MS)
}

/**
 * A joining recorder learns its numbering from a working one, so the last working one has to outlive that.
 *
 * @returns A poll that checks out, and reports whether the remaining members can do without this gateway.
 */
function checkOut({ control, link, recorder }: HandoverParts): () => boolean {
  let isAsking = false
  let isRelieved = false
  return () => {
    if (isAsking || isRelieved) return isRelieved
    isAsking = true
    link.run(CHECK_OUT, [control.self.id], (reply) => {
      isAsking = false
      const [connected = 0] = numbersOf(reply)
      const others = readMembers(itemsOf(reply)[1])
      const hasSuccessor = others.filter(isWorking).length > crashedRecorders(others, connected - 1)
      isRelieved = !isWorking(recorder) || others.length === 0 || hasSuccessor
    })
    return isRelieved
  }
}
