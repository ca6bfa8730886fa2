import { byteString } from '../../../shared/base/bytes.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { SubscriptionKind } from '../../client/index.ts'
import { bytesOf, pairsOf, recordOf, textOf } from '../model/reply.ts'
import { useResource, USUAL_REFRESH_MS } from '../model/resource.ts'
import { useSession } from '../model/session.ts'
import { ChannelLink, UserLink } from './links.tsx'
import { Problem } from './problem.tsx'

/** The kinds of subscriptions: field of the reply, title and kind. */
const SPACES = [
  ['channels', 'Channels', 'channel'],
  ['patterns', 'Patterns', 'pattern'],
  ['shardchannels', 'Shard channels', 'shard'],
  ['followed', 'Followed channels', 'channel'],
  ['watched', 'Watched rooms', 'channel'],
] as const

interface Held {
  readonly title: string
  readonly kind: SubscriptionKind
  /** Each name with the user who subscribed to it. */
  readonly names: readonly (readonly [name: Uint8Array, user: string])[]
}

/** The subscriptions of one connection. */
export function Subscriptions(props: {
  readonly id: string
  readonly user: string
  readonly refreshMs?: number
}) {
  const { fleet } = useSession()
  const { id, user, refreshMs = USUAL_REFRESH_MS } = props
  const held = useResource(
    async (source) => readHeld(await fleet.find(['RESPCAST', 'SUBSCRIPTIONS', id], source)),
    id,
    refreshMs,
  )
  return (
    <>
      <Problem error={held.error} />
      {held.value?.map((each) => (
        <HeldNames key={each.title} {...each} current={user} />
      ))}
      {held.value?.every(({ names }) => names.length === 0) && <p class="quiet">None.</p>}
    </>
  )
}

/** The user of a subscription is named only if the connection has logged in as another since. */
function HeldNames({ title, kind, names, current }: Held & { readonly current: string }) {
  if (names.length === 0) return null
  return (
    <section class="held">
      <h4>
        {title} <span class="quiet">{names.length}</span>
      </h4>
      <ul>
        {names.map(([name, user]) => (
          <li key={byteString(name)}>
            <ChannelLink name={name} kind={kind} /> {user !== current && <UserLink user={user} />}
          </li>
        ))}
      </ul>
    </section>
  )
}

function readHeld(value: RespValue): readonly Held[] {
  const reply = recordOf(value)
  return SPACES.map(([key, title, kind]) => ({
    title,
    kind,
    names: pairsOf(reply.get(key) ?? []).map(
      ([name, user]) => [bytesOf(name), textOf(user)] as const,
    ),
  }))
}
