import type { Services } from '../context.ts'

const PROCEDURE = 'revocation-hits'

type HitServices = Pick<Services, 'audit' | 'control'>

/** `<revocation id> <sessions>` for each recent revocation that hit sessions on this gateway. */
function localHits({ audit }: HitServices): string {
  const entries = audit.recent(Infinity).filter(({ hit }) => hit > 0)
  return entries.map(({ id, hit }) => `${id} ${hit}`).join('\n')
}

/** Sessions hit by each recent revocation, by its id, summed over the audit logs of the gateways that respond. */
export async function fleetHits(server: HitServices): Promise<ReadonlyMap<number, number>> {
  const results = (await server.control.calls?.call(PROCEDURE, [])) ?? []
  const lists = [localHits(server), ...results.map((each) => ('body' in each ? each.body : ''))]
  const hits = new Map<number, number>()
  for (const [, id, count] of lists.join('\n').matchAll(/^(\d{1,16}) (\d{1,10})$/gm)) {
    hits.set(Number(id), (hits.get(Number(id)) ?? 0) + Number(count))
  }
  return hits
}

/** Reports this gateway's hits to the others. */
export function serveHits(server: HitServices): void {
  server.control.calls?.serve(PROCEDURE, () => localHits(server))
}
