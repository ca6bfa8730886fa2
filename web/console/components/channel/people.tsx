import { mergeFollowers, type Follower } from '../../model/channel/followers.ts'
import { mergePeople, type Person } from '../../model/channel/people.ts'
import { plural, showBytes, showFigure, showSeconds } from '../../model/format.ts'
import { useSession } from '../../model/session.ts'
import { useFleetResource } from '../fleet-bar.tsx'
import { ConnectionLink, UserLink } from '../links.tsx'
import { Problem } from '../problem.tsx'
import { useMembers } from './members.ts'
import { Pager, usePages } from './pager.tsx'
import { Panel } from './panel.tsx'

const REFRESH_MS = 3_000

/** A channel's subscribers, followers and presence members, in one row per user. */
export function People(props: {
  readonly channel: Uint8Array
  readonly subscribers:
    | { readonly users: ReadonlyMap<string, number>; readonly userCount: number }
    | undefined
  readonly error: unknown
  readonly showsFollowers: boolean
  readonly showsMembers: boolean
}) {
  const { channel, subscribers, showsFollowers } = props
  const { fleet } = useSession()
  const pages = usePages()
  const presence = useMembers(channel, props.showsMembers, pages.cursor)
  const following = useFleetResource(
    async (source) =>
      showsFollowers
        ? mergeFollowers(await fleet.ask(['RESPCAST', 'FOLLOWERS', channel], source))
        : undefined,
    String(showsFollowers),
    REFRESH_MS,
  )
  const [room, followers] = [presence.value, following.value]
  const people = mergePeople(
    subscribers?.users ?? new Map(),
    followers?.listed ?? [],
    room?.members ?? [],
  )
  const counts = [
    room &&
      plural(room.count ?? 0, 'member') + (fleet.chosen.value === 0 ? '' : ' on all gateways'),
    followers && `${plural(followers.total, 'follower')} (${showFigure(followers.behind)} behind)`,
  ]
  const error = props.error ?? presence.error ?? following.error
  return (
    <Panel
      title="Users"
      note={counts.filter(Boolean).join(', ')}
      actions={
        presence.error !== undefined && (
          <button type="button" onClick={presence.refresh}>
            Retry
          </button>
        )
      }
    >
      <Problem error={error} />
      {people.length > 0 ? (
        <ul class="people">
          {people.map((person) => (
            <PersonRow key={person.user} {...person} />
          ))}
        </ul>
      ) : (
        error === undefined && (
          <p class="quiet">{subscribers ? 'No subscribers.' : 'Loading ...'}</p>
        )
      )}
      {subscribers && subscribers.userCount > subscribers.users.size && (
        <p class="quiet small">
          Sessions are shown for the {subscribers.users.size} users with the most.
        </p>
      )}
      {followers && followers.total > followers.listed.length && (
        <p class="quiet small">
          Lag is shown for the {followers.listed.length} followers with the most.
        </p>
      )}
      {(pages.cursor !== undefined || room?.next !== undefined) && (
        <>
          <p class="quiet small">Presence is shown for one page of members at a time.</p>
          <Pager pages={pages} next={room?.next} labels={['Previous', 'Next']} />
        </>
      )}
    </Panel>
  )
}

function PersonRow({ user, sessions, followers, member }: Person) {
  return (
    <li data-testid="person">
      <span>
        <UserLink user={user} /> {member && <span class="badge">present</span>}
      </span>
      {sessions !== undefined && <span class="quiet">{plural(sessions, 'session')}</span>}
      {(['state', 'info'] as const).map(
        (name) =>
          member?.[name] && (
            <span key={name} class="info">
              <span class="quiet">{name}</span> <code>{member[name]}</code>
            </span>
          ),
      )}
      {followers.map((follower) => (
        <span key={follower.id} class="info">
          <span class="quiet">follower</span> <ConnectionLink id={follower.id} />{' '}
          {follower.gateway !== '' && <span class="badge">{follower.gateway}</span>}{' '}
          <Lag follower={follower} />
        </span>
      ))}
    </li>
  )
}

function Lag({ follower }: { readonly follower: Follower }) {
  const { state, lag, lagMs, queuedBytes } = follower
  const queued = queuedBytes > 0 ? `, ${showBytes(queuedBytes)} queued` : ''
  if (state === 'live') return <span class="good">live{queued}</span>
  if (state === 'gap') return <span class="bad">behind, will get a gap{queued}</span>
  return (
    <span class="warn">
      {plural(lag, 'message')} behind ({showSeconds(lagMs / 1000)}){queued}
    </span>
  )
}
