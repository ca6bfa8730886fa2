import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { blockUnder } from '../../support/manual/doc-block.ts'
import { DEFAULT_USER } from '../../support/wire/opened.ts'
import { RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'
import type { Member } from '../../support/upstream/real-fleet.ts'

const PAGE = 'docs/reference/revocation.md'

/** It outlasts the test, so a gateway that is cut off stays unconfirmed. */
const LONG_LEASE = { 'upstream-lease': '60' }

async function removeThrough(...gateways: Member[]): Promise<void> {
  const url = gateways.map(({ httpPort }) => `http://127.0.0.1:${httpPort}`)
  const block = blockUnder(PAGE, 'Remove a member and invite them again')
  await runInNewContext(`(async () => {${block}})()`, {
    respcast: createBackend({ url, password: 'long-and-random' }),
  })
}

/** Two gateways with the page's backend user. */
async function startPair(lease = {}): Promise<[Member, Member]> {
  const fleet = await RealFleet.start()
  const backend = blockUnder(PAGE, 'Let a backend revoke').trim().split(' ').slice(2)
  const options = { directives: { ...lease, 'http-api': 'yes', user: [DEFAULT_USER, backend] } }
  return [await fleet.add('a', options), await fleet.add('b', options)]
}

describe(`the backend of ${PAGE}`, () => {
  test.each([
    ['has stopped', (gateway: Member) => gateway.stop()],
    ['has lost the upstream', (gateway: Member) => gateway.link.stop()],
  ])('removes a member through the second gateway if the first %s', async (_name, fail) => {
    const [a, b] = await startPair({ 'upstream-lease': '5' })
    const token = await tokenOf('42', 1000)
    await fail(a)

    await removeThrough(a, b)

    expect(await b.ask(`AUTH ${token}`, 'PUBLISH room:7 x')).toMatch(/^-NOPERM /)
    // The first gateway has left or is fenced, so no confirmation is missing.
    expect(await b.ask('TOKEN REVOKE SUB 43')).toBe(0)
  })

  test('fails if no gateway can commit the revocation', async () => {
    const [a, b] = await startPair(LONG_LEASE)
    await a.stop()
    await b.link.stop()

    await expect(removeThrough(a, b)).rejects.toMatchObject({
      code: 'NOREPLICAS',
      message: expect.stringMatching(/^applied /),
      retry: true,
    })
  })

  test('gets the two kinds of NOREPLICAS with a Redis client', async () => {
    const [a, b] = await startPair(LONG_LEASE)
    await a.link.stop()

    expect(await a.ask('TOKEN REVOKE SUB 43')).toMatch(/^-NOREPLICAS applied /)
    expect(await b.ask('TOKEN REVOKE SUB 43')).toMatch(/^-NOREPLICAS durable, not confirmed by a,/)
  })
})
