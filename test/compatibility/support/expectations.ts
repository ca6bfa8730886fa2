import { expect } from 'vitest'
import type { Server } from './server.ts'
import { moderationOf, outcomeOf, runProbes, stateOf, type Expected } from './state.ts'

const REVOKED = '-WRONGPASS token revoked'

/** Checks every user and revocation. Replies may gain fields. */
export async function expectState(server: Server, expected: Expected): Promise<void> {
  const { users, revocations } = await stateOf(server)
  expect(users).toEqual(expected.users)
  expect(revocations).toMatchObject(expected.revocations)
}

/** Checks every audit record. */
export async function expectAudit(server: Server, expected: Expected): Promise<void> {
  expect((await stateOf(server)).audit).toMatchObject(expected.audit)
  if (expected.moderation) expect(await moderationOf(server)).toMatchObject(expected.moderation)
}

/** Checks that each token is accepted or rejected as it was by the release. */
export async function expectOutcomes(server: Server, { probes }: Expected): Promise<void> {
  expect(await runProbes(server, probes)).toEqual(probes)
}

/** Adds a revocation and lifts a recorded one by its recorded id. */
export async function changeRevocations(server: Server, expected: Expected): Promise<void> {
  const banned = expected.revocations.find(({ target }) => target === 'banned')
  await server.run('TOKEN', 'REVOKE', 'SUB', 'after-upgrade', 'HARD', 'PERSIST')
  await server.run('TOKEN', 'UNREVOKE', String(Number(banned?.['id'])))
}

/** Checks the result of {@link changeRevocations}. */
export async function expectChangedRevocations(server: Server, expected: Expected): Promise<void> {
  expect(await outcomeOf(server, { claims: { sub: 'after-upgrade' } })).toBe(REVOKED)
  expect(await outcomeOf(server, { claims: { sub: 'banned' } })).toBe('accepted')
  const { revocations } = await stateOf(server)
  const kept = expected.revocations.filter(({ target }) => target !== 'banned')
  expect(revocations.filter(({ target }) => target !== 'after-upgrade')).toMatchObject(kept)
}
