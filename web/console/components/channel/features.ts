import { readRules, type HistoryRule } from '../../model/channel/rules.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import type { ChannelAccess } from './access.ts'

const REFRESH_MS = 15_000

interface ChannelFeatures {
  readonly history: HistoryRule | undefined
  readonly showsFollowers: boolean
  readonly showsMembers: boolean
  readonly hook: string | undefined
  /** A sentence for each feature that is not shown. */
  readonly notes: readonly string[]
  readonly error: unknown
}

/**
 * A channel's history, presence and publish hook. A feature is on only if its commands can succeed, so that polling causes no errors.
 *
 * @param channel Undefined for a pattern or shard channel, which has none.
 */
export function useChannelFeatures(
  channel: Uint8Array | undefined,
  access: ChannelAccess,
): ChannelFeatures {
  const session = useSession()
  const { value, error } = useResource(
    async (source) =>
      channel && readRules(await session.send(['RESPCAST', 'RULES', channel], source)),
    '',
    REFRESH_MS,
  )
  const notes: string[] = []
  const allows = (what: string, ...commands: string[]): boolean => {
    const denial = commands.map(access.whyNot).find((reason) => reason !== undefined)
    if (denial !== undefined) notes.push(`${what} are hidden. ${denial}.`)
    return denial === undefined
  }
  const isReadable = channel && access.isKnown && allows('History and presence', 'RESPCAST|RULES')
  const rules = isReadable ? value : undefined
  const { history, hasPresence = false, hook } = rules ?? {}
  if (rules && !history)
    notes.push('No history rule matches this channel, so its messages are not kept.')
  if (rules && !hasPresence)
    notes.push('No presence rule matches this channel, so it has no members.')
  return {
    history:
      history && allows('Kept messages', 'RESPCAST|MESSAGES', 'XREVRANGE') ? history : undefined,
    showsFollowers: history !== undefined && allows('Followers', 'RESPCAST|FOLLOWERS'),
    showsMembers: hasPresence && allows('Members', 'PRESENCE|COUNT', 'PRESENCE|SCAN'),
    hook,
    notes,
    error: isReadable ? error : undefined,
  }
}
