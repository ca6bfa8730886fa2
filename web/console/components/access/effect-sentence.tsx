import { showId } from '../../../../shared/base/id.ts'
import { effectOf, type Phrase } from '../../model/access/effect.ts'
import type { Restriction, RevocationRow } from '../../model/access/revocations.ts'
import { useSession } from '../../model/session.ts'
import { GlobLink, RoleLinks, UserLink } from '../links.tsx'

/** A revocation in words, with links. */
export function EffectSentence({ restriction }: { readonly restriction: Restriction }) {
  const { label, phrases } = effectOf(restriction, useSession().nowMs)
  return (
    <span class="effect">
      <span class="badge">{label}</span> {phrases.map(linked)}
    </span>
  )
}

function linked(phrase: Phrase) {
  if (typeof phrase === 'string') return phrase
  if (phrase.link === 'user') return <UserLink user={phrase.name} />
  return phrase.link === 'role' ? (
    <RoleLinks roles={[phrase.name]} />
  ) : (
    <GlobLink glob={phrase.name} />
  )
}

/** The ID, author and reason of a revocation. */
export function Provenance({ row }: { readonly row: RevocationRow }) {
  return (
    <span class="provenance quiet small">
      ID {showId(row.id)}
      {row.by && `, by ${row.by}`}
      {row.reason && `: ${row.reason}`}
    </span>
  )
}
