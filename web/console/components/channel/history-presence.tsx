import type { ComponentChildren } from 'preact'
import { readRules } from '../../model/channel/rules.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { Problem } from '../problem.tsx'
import type { ChannelAccess } from './access.ts'
import { Followers } from './followers.tsx'
import { KeptMessages } from './kept-messages.tsx'
import { Members } from './members.tsx'

const REFRESH_MS = 15_000

/** A channel's history, presence and publish hook. A panel is mounted only if its commands can succeed, so that polling causes no errors. */
export function HistoryAndPresence(props: {
  readonly channel: Uint8Array
  readonly access: ChannelAccess
}) {
  const { channel, access } = props
  const session = useSession()
  const { value: rules, error } = useResource(
    async (source) => readRules(await session.send(['RESPCAST', 'RULES', channel], source)),
    '',
    REFRESH_MS,
  )
  if (!access.isKnown) return null
  const ifAllowed = (what: string, commands: readonly string[], panel: ComponentChildren) => {
    const denial = commands.map(access.whyNot).find((reason) => reason !== undefined)
    return denial === undefined ? panel : <Note text={`${what} are hidden. ${denial}.`} />
  }
  if (rules === undefined) {
    return ifAllowed('History and presence', ['RESPCAST|RULES'], <Problem error={error} />)
  }
  const { history, hasPresence, hook } = rules
  const hookNote = hook !== undefined && (
    <p class="quiet" data-testid="channel-hook">
      The publish hook <code>{hook}</code> checks messages from tokens. Those that you publish here
      bypass it.
    </p>
  )
  const members = hasPresence ? (
    ifAllowed('Members', ['PRESENCE|COUNT', 'PRESENCE|SCAN'], <Members channel={channel} />)
  ) : (
    <Note text="No presence rule matches this channel, so it has no members." />
  )
  if (history === undefined) {
    return (
      <>
        {hookNote}
        <Note text="No history rule matches this channel, so its messages are not kept." />
        {members}
      </>
    )
  }
  return (
    <>
      {hookNote}
      <div class="split">
        <div class="stack">
          {ifAllowed('Followers', ['RESPCAST|FOLLOWERS'], <Followers channel={channel} />)}
          {members}
        </div>
        {ifAllowed(
          'Kept messages',
          ['RESPCAST|MESSAGES', 'XREVRANGE'],
          <KeptMessages channel={channel} rule={history} whyNotTrim={access.whyNot('XTRIM')} />,
        )}
      </div>
    </>
  )
}

function Note({ text }: { readonly text: string }) {
  return (
    <p class="denied" data-testid="channel-note">
      {text}
    </p>
  )
}
