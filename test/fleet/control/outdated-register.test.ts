import { expect, test } from 'vitest'
import { RedisStore } from '../../../server/fleet/control/redis-store.ts'
import { newId } from '../../../server/fleet/control/shared-control.ts'
import { NO_SIGNATURE } from '../../../server/fleet/control/signature.ts'
import { DirectLine } from '../../support/upstream/direct-line.ts'
import { eventually, RealFleet } from '../../support/upstream/real-fleet.ts'

test('An outdated register in a restoring entry does not replace the newer one on disk', async () => {
  const fleet = await RealFleet.start()
  const a = await fleet.add('a')
  expect(await a.ask('ACL SETUSER role:member resetchannels &narrow')).toBe('OK')

  // A returning gateway collected what the upstream lacked just before that edit.
  const line = new DirectLine(fleet.upstream.port, 'PUBLISH')
  const signature = NO_SIGNATURE
  const store = new RedisStore({ line, namespace: 'default', signature, user: 'default' })
  const registers = ['u:role:member', 'u:role:other'].map((key) => {
    return { key, version: 2, uuid: newId(), value: 'off resetchannels &wide -@all' }
  })
  const origin = { node: newId(), user: '', address: '' }
  await store.commit({ entry: { uuid: newId(), origin, atMs: 0, registers }, mode: 'merge' })
  line.close()
  await eventually(() => a.ask('ACL USERS')).toContain('role:other')

  await a.stop()
  await fleet.restartEmpty()
  await a.start()
  expect(await a.ask('ACL GETUSER role:member')).toContain('&narrow')
})
