// The cutoff of a revocation is the present, which follows its commit. A live session's token raises it, since the issuer's clock may be
// ahead. Each gateway knows only its own sessions, and one request asks them about many revocations.

import type { Control } from '../../fleet/control/control.ts'
import type { TokenSessions } from '../../access/token/session/sessions.ts'

const PROCEDURE = 'revocation-cutoffs'

/** The parts of the server that know the sessions. */
export interface CutoffsHost {
  readonly control: Pick<Control, 'calls' | 'sync'>
  readonly tokens: Pick<TokenSessions, 'revocation'>
}

/** The words after `TOKEN REVOKE`, with `BEFORE NOW LIVE`. Byte strings. */
export type OrderWords = readonly string[]

/** Returns the cutoff of each order. A gateway that does not answer is left to settling. */
export async function cutoffsOf(
  host: CutoffsHost,
  orders: readonly OrderWords[],
): Promise<number[]> {
  const { control } = host
  // A gateway may have joined since the last heartbeat.
  await control.sync()
  const results = (await control.calls?.call(PROCEDURE, [JSON.stringify(orders)])) ?? []
  const others = results.flatMap((each) => ('body' in each ? [each.body.split(',')] : []))
  return cutoffsHere(host, orders).map((own, at) =>
    Math.max(own, ...others.map((cutoffs) => Number(cutoffs[at]) || 0)),
  )
}

/** Every gateway answers, also one without an outbox of its own. */
export function serveOutboxCutoffs(host: CutoffsHost): void {
  host.control.calls?.serve(PROCEDURE, ([orders = '[]']) =>
    cutoffsHere(host, JSON.parse(orders) as OrderWords[]).join(),
  )
}

function cutoffsHere({ tokens }: CutoffsHost, orders: readonly OrderWords[]): number[] {
  return orders.map((words) => {
    const read = tokens.revocation.read(words)
    return 'error' in read ? 0 : (read.order.beforeMs ?? 0)
  })
}
