import type { RespcastClient } from '../../../web/client/client.ts'

/** Collects the start of each gap, in `performance.now()` time. */
export function gapStartsOf(client: RespcastClient): number[] {
  const starts: number[] = []
  client.on('gap', ({ spanMs }) => void starts.push(performance.now() - spanMs))
  return starts
}
