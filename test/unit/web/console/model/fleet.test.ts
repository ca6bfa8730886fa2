import { expect, test } from 'vitest'
import type { RespValue } from '../../../../../shared/protocol/resp/types.ts'
import { Permissions } from '../../../../../web/console/model/access/permissions.ts'
import { Fleet } from '../../../../../web/console/model/fleet.ts'
import type { Gateway } from '../../../../../web/console/model/monitor/gateways.ts'

const RIGHT_IS_STALLED: RespValue = [
  ['id', 'a', 'name', 'left', 'reply', null],
  ['id', 'b', 'name', 'right', 'failure', 'no response'],
]

test('a reply that arrives after its view was left does not report a missing gateway', async () => {
  const fleet = new Fleet(() => Promise.resolve(RIGHT_IS_STALLED), new Permissions('admin'))
  fleet.update([{ id: 'a', number: 1 } as Gateway, { id: 'b', number: 2 } as Gateway])

  const inFlight = fleet.ask(['ACL', 'LOG'])
  fleet.clearFailures()
  expect(await inFlight).toHaveLength(1)
  expect(fleet.failures.value).toEqual([])

  await fleet.ask(['CLIENT', 'LIST'])
  expect(fleet.failures.value).toEqual(['right: no response'])
})
