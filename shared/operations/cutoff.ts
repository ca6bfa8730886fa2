import type { CutoffOptions, TaskCommand } from './access-tasks.ts'
import { previewed } from './confirmed.ts'
import type { Link } from './operation.ts'

/** A live token that is this much later than the caller's time is reported. */
const TOKEN_LEAD_MS = 2_000

/** The same for the server's time. Retries explain a smaller difference, and settling covers it. */
const SERVER_LEAD_MS = 20_000

/** The arguments of an operation that ends the tokens up to a time. */
export interface CutoffInput extends Omit<CutoffOptions, 'beforeMs'> {
  readonly beforeMs?: number | undefined
}

/** The caller's or the server's time. Unless the caller wants exactly that, a later token of a live session on any gateway raises it. */
export async function cutoffOf(
  link: Link,
  { beforeMs: givenMs, live, pattern }: CutoffInput,
  commandOf: (options: CutoffOptions) => TaskCommand,
): Promise<{ beforeMs: number; warning?: string }> {
  if (givenMs !== undefined && !live) return { beforeMs: givenMs }
  const reply = await previewed(
    link,
    commandOf({ beforeMs: givenMs ?? 'now', live, pattern, dryRun: true }),
  )
  const beforeMs = Number(reply.get('before'))
  if (givenMs === undefined) return { beforeMs }
  const [tokenLeadMs, serverLeadMs] = [beforeMs - givenMs, Number(reply.get('time')) - givenMs]
  if (tokenLeadMs < TOKEN_LEAD_MS && serverLeadMs < SERVER_LEAD_MS) return { beforeMs }
  const seconds = Math.round(Math.max(tokenLeadMs, serverLeadMs) / 1000)
  return {
    beforeMs,
    warning: `The caller's clock is ${seconds} s behind the server or a host that mints tokens, unless the call was delayed. Live sessions are covered, but an unused token from that time may not be. Synchronize the clocks.`,
  }
}
