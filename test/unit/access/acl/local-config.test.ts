import { expect, test, vi } from 'vitest'
import { LocalConfig } from '../../../../server/access/acl/local-config.ts'
import type { User } from '../../../../server/access/acl/user.ts'
import { FakeDisk } from '../../../support/upstream/control-fleet.ts'
import { settingsOf, type Directives } from '../../../support/core/settings.ts'
import { userOf } from '../../../support/token/tokens.ts'

const [ann, bob, changedBob] = [userOf('ann', 'on'), userOf('bob', 'on'), userOf('bob', 'off')]

function started(disk: FakeDisk, users: readonly User[], directives: Directives = {}) {
  const config = new LocalConfig(settingsOf(directives))
  config.start(disk.local, users)
  return config
}

function synced() {
  const disk = new FakeDisk()
  const config = started(disk, [ann, bob])
  config.joined(5)
  return { disk, config }
}

test('changed, added and removed users are edits until the gateway has joined', () => {
  const { disk } = synced()
  const users = [changedBob, userOf('eve', 'on')]
  expect([...started(disk, users).edited]).toEqual(['ann', 'bob', 'eve'])
  const again = started(disk, users)
  expect([...again.edited]).toEqual(['ann', 'bob', 'eve'])
  again.joined(9)
  expect(started(disk, users)).toMatchObject({ edited: new Set(), sinceMs: 5 })
})

test('nothing is an edit on a new disk, for a local user, or when the users come from another source', () => {
  const { disk } = synced()
  expect(started(new FakeDisk(), [ann]).edited.size).toBe(0)
  expect(started(disk, [ann], { 'upstream-local-users': 'bob' }).edited.size).toBe(0)
  expect(started(disk, [ann], { aclfile: '/users.acl' }).edited.size).toBe(0)
})

test('after a crash during a save, neither the old nor the new file is an edit', async () => {
  const { disk, config } = synced()
  await expect(
    config.saving([changedBob], () => Promise.reject(new Error('crash'))),
  ).rejects.toThrow('crash')
  expect(started(disk, [ann, bob]).edited.size).toBe(0)
  expect(started(disk, [changedBob]).edited.size).toBe(0)
})

test('after a save, restoring the old file is an edit', async () => {
  const { disk, config } = synced()
  await config.saving([ann, changedBob], () => Promise.resolve())
  expect([...started(disk, [ann, bob]).edited]).toEqual(['bob'])
})

test('a save does not swallow an edit that is not committed yet', async () => {
  const { disk } = synced()
  await started(disk, [ann, changedBob]).saving([ann, changedBob], () => Promise.resolve())
  expect([...started(disk, [ann, changedBob]).edited]).toEqual(['bob'])
})

test('nothing is written while the digests cannot be stored', async () => {
  const { disk, config } = synced()
  const write = vi.fn<() => Promise<void>>(() => Promise.resolve())
  disk.isBroken = true
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(config.saving([changedBob], write)).rejects.toThrow('token-log-file')
  }
  expect(write).not.toHaveBeenCalled()
  disk.isBroken = false
  await config.saving([changedBob], write)
  expect(write).toHaveBeenCalledOnce()
})
