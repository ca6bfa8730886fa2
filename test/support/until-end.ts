import { onTestFinished } from 'vitest'

/** Waits for a server or proxy to start, and stops it when the test ends. */
export async function untilEnd<Started extends { stop(): Promise<void> }>(
  starting: Promise<Started>,
): Promise<Started> {
  const started = await starting
  onTestFinished(() => started.stop())
  return started
}
