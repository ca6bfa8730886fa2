import { systemClock } from '../../../foundation/base/clock.ts'

/** Shows a status on standard error while work runs: in place on a terminal, and otherwise as a line every five seconds. */
export async function withProgress<T>(work: Promise<T>, status: () => string): Promise<T> {
  const { stderr } = process
  const isLive = stderr.isTTY && process.env['TERM'] !== 'dumb'
  // A line that wraps cannot be overwritten.
  const overwrite = (text: string): boolean =>
    stderr.write(`\r\x1b[K${text.slice(0, (stderr.columns || 80) - 1)}`)
  const timer = isLive
    ? systemClock.every(250, () => overwrite(status()))
    : systemClock.every(5_000, () => stderr.write(`${status()}\n`))
  try {
    return await work
  } finally {
    timer.cancel()
    if (isLive) overwrite('')
  }
}
