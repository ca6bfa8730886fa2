import { expect, onTestFinished, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { freePort } from '../../support/network/free-port.ts'
import { backendUser, commandWith, envOf } from '../../support/programs/command-env.ts'
import { startServer } from '../../support/server.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { variants } from '../../support/variants.ts'

async function startRedis() {
  const redis = await startStandalone()
  onTestFinished(() => redis.stop())
  return redis
}

/** A page of user 7 subscribes to `wanted`, while the application keeps publishing to `published`. */
async function trace({
  wanted = ['team:1'],
  published = ['team:1'],
  user = '7',
  redisUrl,
  directives,
}) {
  const redis = await startRedis()
  await redis.node.ask('ACL', 'SETUSER', 'app', 'on', '>p@ss', '&*', '+@pubsub')
  const gateway = await startServer({
    directives: {
      upstream: redis.url,
      'http-api': 'yes',
      'jwt-ceiling': 'browsers',
      user: [backendUser(), ['browsers', 'on', '&team:*', '&bench:*', '+@all']],
      ...directives,
    },
  })
  onTestFinished(() => gateway.stop())
  const env = envOf(gateway)
  const token = await createBackend({ env }).token('7', { subscribe: wanted })
  const page = connectBrowser(`${gateway.url.replace('http', 'ws')}/ws`, { token })
  onTestFinished(() => page.close())
  await page.connect()
  await Promise.allSettled(wanted.map((name) => page.subscribe(name, () => undefined).ready))

  const publishAll = () =>
    published.map((name) => redis.node.ask('PUBLISH', name, 'secret-payload'))
  const timer = setInterval(() => void Promise.allSettled(publishAll()), 200)
  onTestFinished(() => clearInterval(timer))
  const REDIS_URL = (await redisUrl?.(redis.url)) ?? redis.url
  const waitSeconds = wanted.some((name) => published.includes(name) && name.startsWith('team'))
    ? 60
    : 2
  const outcome = await commandWith(
    { ...env, REDIS_URL },
    `doctor --trace ${user} --wait ${waitSeconds}`,
  )
  expect(outcome.output + outcome.errors).not.toMatch(/secret-payload|p@ss|p%40ss/)
  return outcome
}

const many = (prefix, length) => Array.from({ length }, (_, at) => `${prefix}${at}`)

test.each([
  ['a plain subscription', {}],
  ['a channel with history', { directives: { history: 'team:*' } }],
  ['a login in REDIS_URL', { redisUrl: (url) => `${url.replace('//', '//app:p%40ss@')}/3` }],
  ['a busy Redis', { published: [...many('other:', 300), 'with space', '', 'team:1'] }],
  ['a page with many channels', { wanted: many('team:', 60), published: ['team:59'] }],
])('--trace passes with %s', async (_name, setup) => {
  expect(await trace(setup)).toMatchObject({
    code: 0,
    output: expect.stringMatching(/^ok +redis .*^ok +page .*^ok +broadcast .*"team:\d+"/ms),
  })
})

test.each(
  variants(
    [
      ['no upstream', { directives: { upstream: '' } }, /^FAILED +redis .*do not arrive/m],
      ['no REDIS_URL', { redisUrl: () => '' }, /^FAILED +redis +REDIS_URL is not set/m],
      ['an invalid REDIS_URL', { redisUrl: () => 'http://app:p@ss@x' }, /^FAILED +redis .*scheme/m],
      [
        'sentinels',
        { redisUrl: () => 'redis+sentinel://127.0.0.1/a' },
        /^FAILED +redis .*primary/m,
      ],
      [
        'a Redis that is down',
        { redisUrl: async () => `redis://127.0.0.1:${await freePort()}` },
        /^FAILED +redis .*ECONNREFUSED/m,
      ],
      [
        'a wrong password',
        { redisUrl: (url) => url.replace('//', '//app:wrong@') },
        /^FAILED +redis .*WRONGPASS/m,
      ],
      [
        'another Redis',
        { redisUrl: async () => (await startRedis()).url },
        /^FAILED +redis .*did not reach a page\n.*same Redis/m,
      ],
      ['a user without a page', { user: '8' }, /^FAILED +page +user 8 has no open page/m],
      [
        'an application that publishes nothing',
        { published: ['/0.celeryev/worker.heartbeat'] },
        /^FAILED +broadcast +nothing was published/m,
      ],
      [
        'another prefix',
        { published: ['shop:team:1'] },
        /^FAILED +broadcast .*"shop:team:1", but the page subscribes to "team:1"/m,
      ],
      [
        'a channel outside the ceiling',
        { wanted: ['shop:1'], published: ['shop:1'] },
        /^FAILED +page .*^FAILED +broadcast .*"shop:1", outside.*RESPCAST_CHANNELS/ms,
      ],
      [
        'a token without the channel',
        { wanted: [] },
        /^FAILED +broadcast .*has no token for that/m,
      ],
    ],
    (_, at) => at === 0 || at === 1 || at === 2,
  ),
)('--trace names %s', async (_name, setup, line) => {
  expect(await trace(setup)).toMatchObject({ code: 1, output: expect.stringMatching(line) })
})
