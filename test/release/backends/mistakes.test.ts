import { appendFileSync, copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { describeInChromium } from '../../browser/chromium.ts'
import { edit } from './assemble.ts'
import { FRAMEWORKS } from './backends.ts'
import { add, poll, startSite } from './site.ts'

const { Django, Rails, Laravel } = FRAMEWORKS

const RAILS_IN_DEVELOPMENT = {
  ...Rails,
  env: {},
  programs: (port) => Rails.programs(port).slice(0, 1),
}

const generatedCable = (folder) =>
  copyFileSync(
    join(process.env['RESPCAST_TEST_RAILS'], 'config/cable.yml'),
    join(folder, 'config/cable.yml'),
  )
const withChannelPrefix = (folder) =>
  edit(join(folder, 'config/cable.yml'), 'adapter: redis', 'adapter: redis\n  channel_prefix: shop')
const withLogBroadcaster = (folder) =>
  appendFileSync(join(folder, '.env'), 'BROADCAST_CONNECTION=log')

const NO_REDIS = /^FAILED +redis .*messages published to Redis do not arrive\n.*REDIS_URL/m

describeInChromium("the guide's check", (browser) => {
  /** Runs it while the user adds a task. */
  async function trace(backend, { status = 'live', ...options } = {}) {
    const site = await startSite(browser(), backend, options)
    const ann = await site.logIn('ann', undefined, status)
    const doctor = site.startTrace('--wait', '10')
    await poll(() => !doctor.isAlive || doctor.log.includes('change something')).toBe(true)
    await add(ann, 'traced')
    await poll(() => doctor.isAlive).toBe(false)
    return { ...site, code: doctor.exitCode, output: doctor.log }
  }

  test.each(Object.keys(FRAMEWORKS))('passes for %s', async (name) => {
    const { code, output, printed } = await trace(FRAMEWORKS[name])
    expect(output).toMatch(/^ok +redis .*^ok +page .*^ok +broadcast +the application published/ms)
    expect([code, printed], output).toEqual([0, []])
  })

  test.each([
    [
      "Action Cable's async",
      RAILS_IN_DEVELOPMENT,
      { change: generatedCable },
      /^FAILED +broadcast +nothing.*\n.*not async/m,
    ],
    [
      'Solid Cable',
      Rails,
      { change: generatedCable },
      /^FAILED +broadcast +nothing.*\n.*solid_cable/m,
    ],
    [
      'a prefix that the page lacks',
      Rails,
      { change: withChannelPrefix },
      /^FAILED +broadcast .*"shop:team:1", but the page subscribes to "team:1"\n.*channel_prefix/m,
    ],
    [
      'a prefix that RESPCAST_CHANNELS lacks',
      { ...Laravel, channels: 'laravel_database_*' },
      { status: 'denied' },
      /^FAILED +broadcast .*"laravel-database-private-team.1", outside.*\n.*RESPCAST_CHANNELS/m,
    ],
    [
      "Laravel's broadcaster log",
      Laravel,
      { change: withLogBroadcaster, status: 'denied' },
      /^FAILED +page .*\n.*broadcaster log.*\n^FAILED +broadcast +nothing.*\n.*not log/ms,
    ],
  ])('names %s', async (_name, backend, options, line) => {
    expect(await trace(backend, options)).toMatchObject({
      code: 1,
      output: expect.stringMatching(line),
    })
  })

  test.each([
    ['no REDIS_URL', { REDIS_URL: undefined }],
    ['an empty REDIS_URL', { REDIS_URL: '' }],
    ['only REDIS_HOST', { REDIS_URL: undefined, REDIS_HOST: '127.0.0.1' }],
  ])('names %s at a server that has its own folder', async (_name, serverEnv) => {
    // Without the folder, it does not start.
    const { code, output } = await trace(Django, {
      serverEnv: { ...serverEnv, RESPCAST_CONF_DIR: '.' },
    })
    expect([code, output]).toEqual([1, expect.stringMatching(NO_REDIS)])
  })

  test("sends to the console for a clock that is 8 s ahead, which the server's log names too", async () => {
    const { output, printed, respcast } = await trace(Django, { skewSeconds: 8, status: 'denied' })
    expect(output).toMatch(/^FAILED +page +user 1 has no open page\n.*console/m)
    expect(printed.join('\n')).toMatch(/in the future, by \d s. Check the issuer's clock/)
    expect(respcast.log).toMatch(/"level":(40|"warn").*issuer's clock is ahead/)
  })
})
