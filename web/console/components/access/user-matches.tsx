import { tokenUserOf } from '../../model/names.ts'
import { listOf, textOf } from '../../model/reply.ts'
import { useResource } from '../../model/resource.ts'
import { useSession } from '../../model/session.ts'
import { useSettled } from '../../model/settled.ts'
import { UserLink } from '../links.tsx'

/** Links to the token users that a search may mean, whether or not they are connected. */
export function UserMatches({ filter }: { readonly filter: string }) {
  const { fleet } = useSession()
  const text = useSettled(filter.trim())
  const isName = /^(?!#|id=|role:)\S+$/.test(text)
  const { value: seen = [] } = useResource(async () => {
    const answers = isName ? await fleet.ask(['RESPCAST', 'SEEN', text]) : []
    return [...new Set(answers.flatMap(({ reply }) => listOf(reply).map((name) => textOf(name))))]
  }, text)
  if (!isName) return null
  const exact = tokenUserOf(text)
  return (
    <p class="row effect" data-testid="user-matches">
      {seen.length > 0 && <span class="quiet">Recently disconnected or rejected:</span>}
      {seen.map((user) => (
        <UserLink key={user} user={user} />
      ))}
      {!seen.includes(exact) && <UserLink user={exact} text={`Open the page of ${exact}`} />}
    </p>
  )
}
