// A directive has one default. A way to start adds only the facts of its host. The development profile is exempt.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { fastify } from 'fastify'
import { expect, onTestFinished, test, vi } from 'vitest'
import { issuersOf } from '../../server/foundation/config/issuers.ts'
import { loadConfig } from '../../server/foundation/config/load.ts'
import { Config } from '../../server/foundation/config/store.ts'
import plugin, { attach, embed } from '../../server/index.ts'
import { defineChannels } from '../../server/backend/index.ts'
import { listeningServer, workingFolder } from '../support/application/attached.ts'
import { folderWith } from '../support/folder.ts'
import { commandHere, ROOT } from '../support/process.ts'

const FACTS = Object.values({
  addresses: [
    ...['bind', 'port', 'http-bind', 'http-port', 'http-api', 'upstream', 'ws-allowed-origins'],
    ...['admin-bind', 'admin-port', 'admin-insecure', 'platform'],
  ],
  files: [
    'dir',
    'token-log-file',
    'token-audit-file',
    'token-audit-to-log',
    'aclfile',
    'acl-autosave',
  ],
  logins: ['user', 'http-api-users', 'upstream-local-users', 'metrics-token-file'],
  channels: ['history', 'presence', 'jwt-ceiling'],
  proxies: ['trusted-proxies', 'trusted-proxy-hops', 'http-proxy-idle-timeout'],
  stopTimes: ['drain-grace-seconds', 'drain-seconds', 'stop-timeout'],
  issuer: [
    'jwt-issuer',
    'jwt-audience',
    'jwt-secret',
    'jwt-secret-file',
    'jwt-max-lifetime',
    'issuer',
  ],
}).flat()

const channels = defineChannels({
  'room:{id}': { history: true, presence: true, subscribe: () => true },
})
const read = (path) => readFileSync(join(ROOT, path), 'utf8')
const load = (argv, env = {}, cwd = '/') => new Config(loadConfig({ argv, env, cwd }))
const ofText = (text) => load(['respcast.conf'], {}, folderWith({ 'respcast.conf': text }))

/** The configuration with which a server has started. */
async function ofEmbedded(start) {
  workingFolder()
  const check = vi.spyOn(Config.prototype, 'check')
  onTestFinished(() => check.mockRestore())
  const respcast = await start()
  await respcast.publish('room:1', 'started')
  await respcast.close()
  return check.mock.contexts.at(-1)
}

async function ofPlatform(env) {
  const { output } = await commandHere(['init', '--env', '--history', 'room:*'], folderWith())
  return load(['--platform'], { ...parseEnv(output), ...env })
}

const WAYS = {
  attach: () => ofEmbedded(async () => attach(await listeningServer(), { channels })),
  embed: () => ofEmbedded(async () => embed({ channels, server: await listeningServer() })),
  'the plugin': () =>
    ofEmbedded(async () => {
      const app = fastify()
      await app.register(plugin, { channels }).listen({ port: 0, host: '127.0.0.1' })
      return { publish: app.respcast.publish, close: () => app.close() }
    }),
  async init() {
    const cwd = folderWith()
    await commandHere(['init'], cwd)
    return load(['respcast.conf'], {}, cwd)
  },
  '--platform with Redis': () => ofPlatform({ REDIS_URL: 'redis://cache' }),
  '--platform with a disk': () => ofPlatform({ RESPCAST_CONF_DIR: '/data' }),
  compose: () => ofText(read('deploy/compose/respcast.conf')),
  kubernetes: () =>
    ofText(/respcast\.conf: \|\n(.*?)^---/ms.exec(read('deploy/kubernetes/respcast.yml'))[1]),
  "the manual's systemd setup": () =>
    ofText(
      /common\.conf <<END\n(.*?)^END/ms
        .exec(read('docs/operate/production.md'))[1]
        .replace('$ORIGIN', 'https://app.example'),
    ),
}

test.each(Object.keys(WAYS))(
  '%s differs from the defaults only in facts of its host',
  async (way) => {
    const config = await WAYS[way]()
    const changed = config.changed().map(({ name }) => name)
    expect(changed).toContain('jwt-issuer')
    expect(changed.filter((name) => !FACTS.includes(name))).toEqual([])
    for (const { issuer, maxLifetimeSeconds } of issuersOf(config))
      expect(maxLifetimeSeconds).toBe(issuer === 'respcast' ? 3600 : 86_400)
  },
)

test('the other files of deploy/ set only secrets, users and host names', () => {
  const files = [
    ...['Dockerfile', 'entrypoint.sh', 'compose/compose.yml', 'kubernetes/respcast.yml'],
    ...['systemd/respcast.service', 'systemd/respcast@.service'],
  ]
  const text = files.map((name) => read(`deploy/${name}`)).join('\n')
  expect([...new Set(text.match(/(?<=RESPCAST_CONF_)\w+/g))]).toEqual([
    'REQUIREPASS',
    'USER',
    'ADMIN_HOSTS',
  ])
  expect(text.match(/(?<=\.conf"?,? +)--[\w-]+/g)).toBeNull()
})

test.each([
  ['tcp-token-limits', 'yes'],
  ['jwt-max-token-size', '32768'],
  ['ws-max-subscriptions', '512'],
  ['history-save', 'yes'],
  ['http-playground', 'no'],
])('without any of them, %s is %s', (name, value) => {
  expect(load([]).get([name])).toEqual([[name, value]])
})
