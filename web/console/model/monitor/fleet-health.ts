import type { CommandSource } from '../command-log.ts'
import { textOf } from '../reply.ts'
import type { Session } from '../session.ts'
import type { WatchedGateway } from './gateways.ts'
import { infoFields, parseInfo, readinessProblems } from './info.ts'

/** Lists the gateways, and asks each whether it is ready. A lease alone would show a dead one as serving until it expires. */
export async function loadFleetHealth(
  session: Session,
  source: CommandSource,
): Promise<readonly WatchedGateway[]> {
  const gateways = await session.loadGateways(source)
  const { fleet, permissions } = session
  if (permissions.whyNot('info')) return gateways
  const asksAll = fleet.isOn.peek()
  const answers = await fleet.askAll(['INFO', 'server'], source)
  return gateways.map((gateway) => {
    if (!asksAll && !gateway.isSelf) return gateway
    const answer = answers.find((each) => !asksAll || each.gateway.id === gateway.id)
    if (!answer) return { ...gateway, isSilent: true }
    return { ...gateway, problems: readinessProblems(infoFields(parseInfo(textOf(answer.reply)))) }
  })
}
