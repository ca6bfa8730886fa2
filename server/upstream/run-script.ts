import type { RespValue } from '../../shared/resp/types.ts'
import type { DataLink } from './data-link.ts'
import type { Script } from './script.ts'

/**
 * Runs a script as `DataLink.run` does, but calls `done` even if building or sending the call throws. A job that waits for its last call
 * before it sends the next would otherwise stop for good. The exception is passed on.
 */
export function runScript(
  link: Pick<DataLink, 'run'>,
  script: Script,
  args: () => readonly string[],
  done: (reply: RespValue | undefined) => void,
): void {
  let isAnswered = false
  try {
    link.run(script, args(), (reply) => {
      isAnswered = true
      done(reply)
    })
  } catch (error) {
    if (!isAnswered) done(undefined)
    throw error
  }
}
