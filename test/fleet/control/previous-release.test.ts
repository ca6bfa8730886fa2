/** What this release never reads, but has to write because a gateway of 0.6.0 reads it. */
import { expect, test } from 'vitest'
import { itemsOf } from '../../../server/fleet/upstream/replies.ts'
import { textOf } from '../../support/topologies/ask-node.ts'
import { RealFleet } from '../../support/upstream/real-fleet.ts'

test('the records of a gateway have the fields that 0.6.0 reads', async () => {
  const fleet = await RealFleet.start()
  await fleet.add('a', {
    directives: { history: [['room:*']], user: [['app', 'on', '>pw']] },
  })
  const valuesOf = async (key: string) =>
    itemsOf(await fleet.upstream.ask('HVALS', key)).map(textOf)

  const [node = ''] = await valuesOf('{respcast:default}:nodes')
  const digest = expect.stringMatching(/^[0-9a-f]+$/)
  expect(JSON.parse(node.slice(node.indexOf('{')))).toMatchObject({
    mergesRevocations: true,
    mergesChannelRechecks: true,
    digests: { keys: digest, users: digest },
  })

  // Its scripts search the membership and the vote for these texts.
  const members = await valuesOf('{respcast:default:data}:history:members')
  for (const flag of ['hasShares', 'canDelete', 'canFree'])
    expect(members).toEqual(Array(2).fill(expect.stringContaining(`"${flag}":true`)))
})
