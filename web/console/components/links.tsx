import { Fragment } from 'preact'
import { utf8Bytes } from '../../../shared/base/bytes.ts'
import { showId } from '../../../shared/base/id.ts'
import type { SubscriptionKind } from '../../client/index.ts'
import { hexText, showRevocationOptions } from '../model/format.ts'
import { tokenUserOf } from '../model/names.ts'
import { labelOf, strictText } from '../model/reply.ts'
import { linkTo } from '../model/route.ts'

/** The address of the page of a channel, whatever its bytes. */
export function channelAddress(name: Uint8Array, kind: SubscriptionKind): string {
  const text = strictText(name)
  return linkTo('channel', {
    ...(text === undefined ? { hex: hexText(name) } : { name: text }),
    ...(kind !== 'channel' && { kind }),
  })
}

/** A channel, pattern or shard channel, linked to its page. */
export function ChannelLink(props: {
  readonly name: Uint8Array | string
  readonly kind?: SubscriptionKind
}) {
  const name = typeof props.name === 'string' ? utf8Bytes(props.name) : props.name
  const label = labelOf(name) || '""'
  return (
    <a class="name" href={channelAddress(name, props.kind ?? 'channel')} title={label}>
      {label}
    </a>
  )
}

/** A glob of a rule, linked to the page of the pattern, or of the channel if it has no wildcard. */
export function GlobLink({ glob }: { readonly glob: string }) {
  return <ChannelLink name={glob} kind={/[*?[\\]/.test(glob) ? 'pattern' : 'channel'} />
}

/** A subject of tokens or an ACL user, linked to its page. */
export function UserLink({ user, text = user }: { readonly user: string; readonly text?: string }) {
  if (user === '') return <span class="quiet">not logged in</span>
  return (
    <a class="name" href={linkTo('subject', { user })} title={user}>
      {text}
    </a>
  )
}

/** Roles, each linked to its editor. */
export function RoleLinks({ roles }: { readonly roles: readonly string[] }) {
  return (
    <span title={roles.join(', ')}>
      {roles.map((role, at) => (
        <Fragment key={at}>
          {at > 0 && ', '}
          <a class="name" href={linkTo('users', { name: `role:${role}` })}>
            {role}
          </a>
        </Fragment>
      ))}
    </span>
  )
}

/** The id of a connection, linked to its details. */
export function ConnectionLink({ id }: { readonly id: string }) {
  return (
    <a class="name" href={linkTo('connections', { id })} title="Connection details">
      #{showId(Number(id))}
    </a>
  )
}

/** Kind and target of a revocation; the target is a link if it has a page. */
export function RevocationTarget(props: {
  readonly kind: string
  readonly target: string
  /** In the words of TOKEN REVOKE. */
  readonly options: string
}) {
  const { kind, target } = props
  const options = showRevocationOptions(props.options)
  const issuer = /(?:^| )FROM (\S+)/i.exec(options)?.[1] ?? ''
  const [, before, scoped, after] = /^(.*FOR SUB )(\S+)(.*)$/i.exec(options) ?? []
  const subject = (sub: string) => <UserLink user={tokenUserOf(sub, issuer)} text={sub} />
  const links = new Map([
    ['SUB', subject(target)],
    ['ROLE', <RoleLinks roles={[target]} />],
    ['CHANNEL', <GlobLink glob={target} />],
  ])
  return (
    <span title={`${kind} ${target} ${options}`}>
      <span class="badge">{kind}</span> {links.get(kind) ?? <b>{target}</b>}{' '}
      <span class="quiet">{scoped === undefined ? options : [before, subject(scoped), after]}</span>
    </span>
  )
}
