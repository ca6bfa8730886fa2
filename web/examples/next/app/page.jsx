import { db } from '../demo/db.js'
import { currentUser, isModerator, USERS } from '../demo/session.js'
import { SignIn } from './account.jsx'
import { Assistant } from './assistant.jsx'
import { respcast, ROOM } from './backend.js'
import { Room } from './room.jsx'

export default async function Page() {
  const user = await currentUser()
  if (!user) return <SignIn />
  return (
    <>
      <section aria-label="Lobby">
        <h2>Lobby</h2>
        <Lobby user={user} />
      </section>
      <section aria-label="Assistant">
        <h2>Your private assistant</h2>
        <Assistant id="main" stored={await db.chats.get([user, 'main'])} />
      </section>
    </>
  )
}

async function Lobby({ user }) {
  const removal = await db.removals.get(user)
  if (removal) return <p role="alert">{removal.message}</p>

  const snapshot = await respcast.snapshot(ROOM, () => db.messages.all())
  const removed = (await db.removals.all()).map((row) => row.user)
  const users = USERS.filter((id) => !removed.includes(id))
  return (
    <Room name={ROOM} snapshot={snapshot} user={user} users={users} moderator={isModerator(user)} />
  )
}
