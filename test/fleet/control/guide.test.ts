import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { blockUnder } from '../../support/doc-block.ts'
import { folderWith } from '../../support/folder.ts'
import { ROOT } from '../../support/process.ts'
import { RealFleet, tokenOf } from '../../support/real-fleet.ts'
import type { Member } from '../../support/real-fleet.ts'

interface Recipe {
  removeMember(gatewayUrls: string[], room: string, sub: string): Promise<void>
}

async function removeThrough(...gateways: Member[]): Promise<void> {
  const block = blockUnder('docs/revocation.md', 'Reach any live gateway')
  const folder = folderWith({ 'recipe.ts': block.replace("'redis'", "'@redis/client'") })
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'junction')
  const recipe = (await import(join(folder, 'recipe.ts'))) as Recipe
  const urls = gateways.map(({ port }) => `redis://127.0.0.1:${port}`)
  await recipe.removeMember(urls, 'room:7', '42')
}

/** The lease outlasts the test, so a gateway that is cut off stays unconfirmed. */
async function startPair(): Promise<[Member, Member]> {
  const fleet = await RealFleet.start()
  const options = { directives: { 'upstream-lease': '60' } }
  return [await fleet.add('a', options), await fleet.add('b', options)]
}

describe('the backend of docs/revocation.md', () => {
  test.each([
    ['has stopped', (gateway: Member) => gateway.stop(), /^0$/],
    [
      'has lost the upstream',
      (gateway: Member) => gateway.link.stop(),
      /^-NOREPLICAS durable, not confirmed by a,/,
    ],
  ])('removes a member through the second gateway if the first %s', async (_name, fail, reply) => {
    const [a, b] = await startPair()
    const token = await tokenOf('42', 1000)
    await fail(a)

    await removeThrough(a, b)

    expect(await b.ask(`AUTH ${token}`, 'PUBLISH room:7 x')).toMatch(/^-NOPERM /)
    expect(String(await b.ask('TOKEN REVOKE SUB 43'))).toMatch(reply)
  })

  test('fails if no gateway can commit the revocation', async () => {
    const [a, b] = await startPair()
    await a.stop()
    await b.link.stop()

    await expect(removeThrough(a, b)).rejects.toMatchObject({
      errors: [
        { code: 'ECONNREFUSED' },
        { message: expect.stringMatching(/^NOREPLICAS applied /) },
      ],
    })
  })
})
