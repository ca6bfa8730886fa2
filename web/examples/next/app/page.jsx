import { db } from '../demo/db.js'
import { currentUser, isModerator, USERS } from '../demo/session.js'
import { SignIn } from './account.jsx'
import { Assistant } from './assistant.jsx'
import { MEMBERS, respcast, ROOM } from './backend.js'
import { RefreshOn, Room } from './room.jsx'

export default async function Page() {
  const user = await currentUser()
  if (!user) return <SignIn />

  const chat = await db.chats.get([user, 'main'])

  return (
    <>
      <section aria-label="Lobby">
        <h2>Lobby</h2>
        <Lobby user={user} />
        <RefreshOn name={MEMBERS} />
      </section>
      <section aria-label="Assistant">
        <h2>Your private assistant</h2>
        <Assistant id="main" stored={chat} />
      </section>
    </>
  )
}

async function Lobby({ user }) {
  const removal = await db.removals.get(user)
  if (removal) return <p role="alert">{removal.message}</p>

  const snapshot = await respcast.snapshot(ROOM, () => db.messages.all())
  const removals = await db.removals.all()

  return (
    <Room
      name={ROOM}
      snapshot={snapshot}
      user={user}
      users={USERS}
      removed={removals.map((row) => row.user)}
      moderator={isModerator(user)}
    />
  )
}
