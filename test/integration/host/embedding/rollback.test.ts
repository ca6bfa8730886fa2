import fs, { appendFileSync, cpSync, globSync, readdirSync, readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { workingFolder } from '../../../support/application/attached.ts'
import { variants } from '../../../support/variants.ts'

/** Makes every rename fail after so many. @returns A function that repairs the disk. */
function breakDisk(renames) {
  const { renameSync } = fs
  const spy = vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
    if (renames-- <= 0) throw new Error('power cut')
    renameSync(from, to)
  })
  syncBuiltinESMExports()
  return () => {
    spy.mockRestore()
    syncBuiltinESMExports()
  }
}

const NEW = { history: 'news', 'history-save': true }
/** Releases up to 0.3.0 keep their state in the working folder. */
const OLD = { ...NEW, dir: '.' }

function application(more = {}) {
  const { folder, start: attach, warnings } = workingFolder()
  function start(directives) {
    // Unlike this release with a new `dir`, those take nothing over.
    if (directives.dir) appendFileSync(join(folder, 'token.log'), '')
    return attach(directives)
  }
  /** Runs steps such as `ban ann`, and returns the state. */
  async function run(directives, ...steps) {
    const app = await start({ ...directives, ...more })
    for (const [name, ...args] of steps.filter(Boolean).map((step) => step.split(' ')))
      await app[name](...args)
    const state = {
      banned: (await app.banned()).map(String).sort().join().replaceAll('jwt:', ''),
      news: (await app.history('news')).messages
        .map(({ payload }) => payload)
        .reverse()
        .join(),
      audited: (await app.audit()).entries.length,
    }
    await app.close()
    return state
  }
  const copyOut = () => cpSync(join(folder, '.respcast/embedded'), folder, { recursive: true })
  return { folder, start, run, copyOut, warnings }
}

test.each([
  ['ban ann', 'ban bob', 'ann,bob', {}],
  ['ban ann', 'ban bob', 'ann,bob', { 'token-audit-file': 'audit' }],
  ['ban ann', '', 'ann', {}],
  ['', 'ban bob', 'bob', {}],
  ['', '', '', {}],
  ['ban ann', 'ban bob,unban bob', 'ann', {}],
  ['ban ann', 'ban bob,unban bob', 'ann', { 'token-audit-file': 'audit' }],
  ['ban ann,unban ann', 'ban ann', 'ann', {}],
])(
  '"%s" before a rollback and "%s" during it leave "%s", with %j',
  async (before, during, banned, more) => {
    const { run, warnings } = application(more)
    await run(NEW, 'publish news 1', ...before.split(','))
    await run(OLD, 'publish news 2', ...during.split(','))
    const audited = `${before} ${during}`.split('ban ').length - 1
    expect(await run(NEW, 'publish news 3')).toEqual({ banned, audited, news: '1,2,3' })
    expect(await run(NEW)).toEqual({ banned, audited, news: '1,2,3' })
    expect(warnings().filter((text) => text.includes('merged the state'))).toHaveLength(1)
  },
)

test('the audit log has the new id of a ban', async () => {
  const { run, start } = application()
  await run(NEW, 'ban ann')
  await run(OLD, 'ban bob')
  const app = await start(NEW)
  const { entries } = await app.audit({ moderation: true, user: 'ann' })
  expect(entries).toHaveLength(1)
  const { revocations } = await app.revocations()
  await app.undo(revocations.find(({ user }) => user === 'jwt:ann').id)
  expect(await app.banned()).toEqual(['jwt:bob'])
})

test('the merged audit log has control characters escaped', async () => {
  const { folder, run } = application()
  await run(NEW, 'ban ann\u202e')
  await run(OLD, 'ban bob\u202e')
  expect(await run(NEW)).toMatchObject({ audited: 2 })
  const logs = globSync(['token-audit*', '.respcast/*/token-audit*'], { cwd: folder })
  const text = logs.map((name) => readFileSync(join(folder, name), 'utf8')).join('')
  expect(text).toContain(String.raw`ann\u202e`)
  expect(text).not.toContain('\u202e')
})

test('a further rollback has both bans, and its lift lasts', async () => {
  const { run } = application()
  await run(NEW, 'ban ann')
  await run(OLD, 'ban bob')
  await run(NEW)
  expect(await run(OLD)).toMatchObject({ banned: 'ann,bob' })
  await run(OLD, 'unban ann')
  expect(await run(NEW)).toMatchObject({ banned: 'bob' })
})

test.each(
  variants(
    [
      ['ban bob', 'bob', 0],
      ['ban bob', 'bob', 1],
      ['', '', 0],
      ['', '', 1],
    ],
    (_, at) => at === 0 || at === 9,
  ),
)('a lift in a copy lasts, and nothing is doubled (%#)', async (step, banned, restarts) => {
  const { run, copyOut } = application()
  await run(NEW, 'ban ann', 'publish news 1')
  copyOut()
  const state = await run(OLD, 'unban ann', step, 'publish news 2')
  if (restarts) await run(OLD)
  for (let start = 0; start < 2; start++)
    expect(await run(NEW)).toEqual({ ...state, banned, news: '1,2' })
})

test('history does not return after an erasure during the rollback', async () => {
  const { run } = application()
  await run(NEW, 'ban ann', 'publish news 1')
  await run(OLD, 'publish news 2', 'eraseHistory news', 'publish news 3')
  expect(await run(NEW)).toMatchObject({ news: '3' })
})

test('the merge waits for the old release to stop', async () => {
  const { run, start } = application()
  await run(NEW, 'ban ann', 'publish news 1')
  const old = await start(OLD)
  await old.ban('bob')
  await expect(run(NEW)).rejects.toMatchObject({ code: 'ERR_DIR_IN_USE' })
  await old.close()
  expect(await run(NEW)).toMatchObject({ banned: 'ann,bob', news: '1' })
})

test.each([...Array(10).keys()])(
  'a merge that ends after %i renames is completed',
  async (renames) => {
    const { run, folder } = application()
    await run(NEW, 'ban ann', 'publish news 1')
    await run(OLD, 'ban bob', 'publish news 2')
    const repair = breakDisk(renames)
    await expect(run(NEW).finally(repair)).rejects.toThrow('power cut')
    // As in any start that ends directly after it has locked a folder, that folder's snapshot is outdated.
    const news = ['2', '1'][renames] ?? '1,2'
    expect(await run(NEW)).toEqual({ banned: 'ann,bob', audited: 2, news })
    expect(readdirSync(join(folder, '.respcast/embedded')).join()).toContain(
      'history.snapshot.merged-',
    )
  },
)
