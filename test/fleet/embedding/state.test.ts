import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { upstreamForTest } from '../../compatibility/support/upstream.ts'
import { workingFolder } from '../../support/application/attached.ts'
import { variants } from '../../support/variants.ts'

const newUpstream = async () => ({
  upstream: `redis://127.0.0.1:${(await upstreamForTest()).port}`,
  'upstream-rejoin-wait': 0,
})

test.each(
  variants([
    ['.respcast/embedded', {}],
    ['.', { dir: '.' }],
  ]),
)('gateways of one upstream share %s', async (path, more) => {
  const { folder, start } = workingFolder()
  const directives = { ...(await newUpstream()), ...more }
  const apps = await Promise.all([start(directives), start(directives)])
  await expect.poll(() => apps[0].ban('ann')).toBeDefined()
  await apps[1].close()
  await expect.poll((await start(directives)).banned).toContain('jwt:ann')
  expect(readdirSync(join(folder, path)).filter((name) => /^\d/.test(name))).toEqual(['1'])
  for (const other of [{ 'upstream-namespace': 'other' }, { 'upstream-control': false }])
    await expect((await start({ ...directives, ...other })).banned()).rejects.toMatchObject({
      code: 'ERR_DIR_IN_USE',
    })
})

test.each(['is empty', 'is removed'])(
  'a ban in the second slot is not lost silently if the upstream %s',
  async (change) => {
    const { start, warnings } = workingFolder()
    const directives = await newUpstream()
    const [old, reloaded] = [await start(directives), await start(directives)]
    await old.revocations()
    await old.close()
    await expect.poll(() => reloaded.ban('ann')).toBeDefined()
    await reloaded.close()
    if (change === 'is empty')
      return expect.poll((await start(await newUpstream())).banned).toContain('jwt:ann')
    await start()
    expect(warnings().join()).toContain('has revocations that this one lacks')
  },
)
