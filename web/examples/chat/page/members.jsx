import { useAction } from '../../common/page/use-action.ts'
import { api } from './api.js'
import { Avatar } from './avatar.jsx'

/** Lists who is online (from presence) and who else belongs to the room (from the database). */
export function Members({ room, me, people, online }) {
  const { run, problem } = useAction()
  const isOwner = room.owner === me.id
  const absent = people.filter(({ id }) => !online.some((member) => member.id === id))
  const offline = absent.filter(({ id }) => room.members.includes(id))
  const others = absent.filter(({ id }) => !room.members.includes(id))

  function edit(method, id) {
    void run(`${method} ${id}`, () => api(method, `/rooms/${room.id}/members/${id}`))
  }

  function actionFor(id) {
    const person = people.find((candidate) => candidate.id === id)
    if (person?.id === room.owner) return <small>owner</small>
    if (!person || !isOwner) return null
    const [label, method] = room.members.includes(person.id)
      ? ['Remove', 'DELETE']
      : ['Invite', 'PUT']
    return (
      <button aria-label={`${label} ${person.name}`} onClick={() => edit(method, person.id)}>
        {label}
      </button>
    )
  }

  return (
    <aside>
      {problem && <p role="alert">{problem}</p>}
      <Group title="Online" entries={online} actionFor={actionFor} />
      <Group title="Offline" entries={offline} actionFor={actionFor} />
      {isOwner && <Group title="Not invited" entries={others} actionFor={actionFor} />}
    </aside>
  )
}

function Group({ title, entries, actionFor }) {
  if (entries.length === 0) return null
  const sorted = entries.toSorted((a, b) => a.name.localeCompare(b.name))
  return (
    <section aria-label={title}>
      <h3>
        {title} · {entries.length}
      </h3>
      <ul>
        {sorted.map(({ id, name }) => (
          <li key={id}>
            <Avatar name={name} />
            <span className="name">{name}</span>
            {actionFor(id)}
          </li>
        ))}
      </ul>
    </section>
  )
}
