// DEMO ONLY: a visitor can sign in as any user, without a password. Replace this with your authentication.
import { cookies } from 'next/headers'
import { db } from './db.js'

export const USERS = ['ann', 'bob', 'cleo']

export const isModerator = (user) => user === 'ann'

/** The id of the signed-in user, or null. */
export async function currentUser() {
  return (await db.sessions.get(await sessionId())) ?? null
}

export async function startSession(user) {
  if (!USERS.includes(user)) throw new Error('Unknown user')
  const id = crypto.randomUUID()
  await db.sessions.set(id, user)
  const jar = await cookies()
  jar.set('session', id, { httpOnly: true, sameSite: 'lax' })
}

export async function endSession() {
  await db.sessions.delete(await sessionId())
  const jar = await cookies()
  jar.delete('session')
}

async function sessionId() {
  return (await cookies()).get('session')?.value
}
