import { join } from 'node:path'
import { expect, test } from 'vitest'
import { UNSIGNED } from '../../../server/fleet/control/signature.ts'
import { forge, FORGERIES } from '../../chaos/control/forger.ts'
import { KEY } from '../../chaos/control/namespace.ts'
import { folderWith } from '../../support/folder.ts'
import { Dice } from '../../support/model/dice.ts'
import { eventually, RealFleet, tokenOf } from '../../support/upstream/real-fleet.ts'

const LIFTS = FORGERIES.filter(({ form, goal }) => form === 'message' && goal === 'lift')

test.each(LIFTS)('a lift with the signature $mac leaves a user revoked', async (forgery) => {
  const directives = { 'upstream-control-key-file': join(folderWith({ key: KEY }), 'key') }
  const fleet = await RealFleet.start()
  const [one, two] = [
    await fleet.add('one', { directives }),
    await fleet.add('two', { directives }),
  ]
  const auth = `AUTH jwt ${await tokenOf('ann')}`
  await one.ask('TOKEN REVOKE SUB ann HARD PERSIST')
  await forge(fleet.upstream, false, new Dice(1), [], forgery)
  // Both gateways confirm this entry, so they have read the forgery before it.
  await one.ask('TOKEN REVOKE SUB bob HARD PERSIST')
  const reason = forgery.mac === UNSIGNED ? 'unsigned' : 'forged'
  for (const member of [one, two]) {
    expect(await member.ask(auth)).toMatch(/^-WRONGPASS/)
    await eventually(() =>
      member.metric(`respcast_control_rejected_total{reason="${reason}"}`),
    ).toBeGreaterThan(0)
  }
})
