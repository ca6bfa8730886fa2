import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import express from 'express'
import { expect, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { createBackend, defineChannels, payload } from '../../../server/backend/index.ts'
import { listening } from '../../support/application/backend-library.ts'
import {
  grantsOf,
  openPage,
  printedLines,
  startApplication,
  tokenRequest,
} from '../../support/application/declared.ts'
import { connectPages, PAGE_TRANSPORTS } from '../../support/client/fallback-client.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { respcast } from '../../support/process.ts'
import { argvOf } from '../../support/core/settings.ts'
import { variants } from '../../support/variants.ts'

const open = opener()
const yes = () => true
const declare = () =>
  defineChannels({
    'org:{org}:orders': { history: { count: 500 }, subscribe: yes },
    'user:{id}': { presence: true, subscribe: yes },
    'room:{id}': { schema: z.object({ text: z.string() }), subscribe: yes, publish: yes },
  })

/** Starts a server on the files of `respcast init`. */
async function start(flags, edit = () => {}, channels = declare()) {
  const cwd = folderWith()
  await respcast(open, ['init', ...flags], { cwd }).ended
  edit((name) => join(cwd, name))
  const port = String(await freePort())
  const ports = argvOf({ port: '0', 'admin-port': '0', 'http-port': port })
  await respcast(open, ['respcast.conf', ...ports], { cwd }).says('ready to accept connections')
  const url = `http://127.0.0.1:${port}`
  const env = { ...parseEnv(readFileSync(join(cwd, 'backend.env'), 'utf8')), RESPCAST_URL: url }
  const backend = createBackend({ env, channels, timeoutMs: 60_000 })
  return { backend, url, route: backend.tokenRoute({ user: () => 'ann' }) }
}

test('the library reports once what the server lacks, and its lines are enough', async () => {
  const printed = printedLines()
  const first = await start([])
  await first.backend.publish('room:1', { text: 'a' })
  await expect.poll(() => printed).toHaveLength(1)
  await first.route(tokenRequest([]))
  const [rules, ...lines] = printed[0].match(/(?<=^ {2}).*/gm)
  expect([rules, ...lines]).toEqual([
    '&org:*:orders',
    'history org:*:orders count 500',
    'presence user:*',
  ])

  const hookUrl = await listening((...args) => backend.hook()(...args))
  const { backend, url, route } = await start(['--hook', 'room:*', hookUrl], (path) => {
    appendFileSync(path('respcast.conf'), lines.join('\n'))
    const users = readFileSync(path('users.acl'), 'utf8')
    writeFileSync(path('users.acl'), users.replaceAll('&bench:*', `&bench:* ${rules}`))
  })
  const { client } = openPage(url, route)
  const seen = []
  await client.subscribe('org:1:orders', ({ data }) => seen.push(data), { from: 'now' }).ready
  await client.presence('user:1').ready
  await expect(client.publish('room:1', { text: 1 })).rejects.toMatchObject({ prefix: 'REJECTED' })
  await client.publish('room:1', { text: 'a' })
  await backend.recheck('ann')
  await backend.publish('org:1:orders', { id: 7 })
  await expect.poll(() => seen).toEqual([{ id: 7 }])
  expect(printed).toHaveLength(1)
})

test("without a hook, a page's message to a channel with a schema is rejected on every path", async () => {
  const both = { subscribe: yes, publish: yes }
  const schema = z.object({ text: z.string() })
  const channels = defineChannels({
    'room:{id}': { schema, ...both },
    'room:{id}:events': { events: { said: schema }, ...both },
    'room:{id}:granted': { schema, subscribe: yes },
    'room:{id}:typed': { schema: payload(), ...both },
    'room:{id}:open': both,
  })
  // This hook covers other names than those below.
  const { backend, url } = await start(
    ['--hook', 'room:a*', 'http://127.0.0.1:1/'],
    undefined,
    channels,
  )
  const grants = () => ({ publish: ['room:*:granted'] })
  const route = backend.tokenRoute({ user: () => 'ann', grants })
  const checked = ['room:1', 'room:1:events', 'room:1:granted']
  const names = [...checked, 'room:1:typed', 'room:1:open']
  const first = await (await route(tokenRequest(['room:1']))).text()
  const token = await (await route(tokenRequest(names, 'ann', { token: first }))).text()
  const forged = { text: 7, role: 'moderator' }
  const reader = openPage(url, route).client
  const seen = []
  await reader.subscribe(names, ({ channel }) => seen.push(channel)).ready

  const rejection = (name) => ({
    prefix: 'REJECTED',
    message: expect.stringContaining(`publish-hook ${name.replace('1', '*')} <`),
  })
  for (const transport of PAGE_TRANSPORTS) {
    const tabs = connectPages(transport, url, { token, appDefaults: true })
    onTestFinished(() => tabs.forEach((tab) => tab.close()))
    const [tab] = tabs
    for (const name of checked) {
      for (const options of [{ retry: true }, { retry: false }])
        await expect(tab.publish(name, forged, options)).rejects.toMatchObject(rejection(name))
    }
  }
  await expect(reader.spublish('room:1', forged)).rejects.toMatchObject(rejection('room:1'))
  const headers = { authorization: `Bearer ${token}` }
  const response = await fetch(`${url}/publish/room:1`, { method: 'POST', headers, body: '{}' })
  expect(response.status).toBe(422)
  const post = async (minted, name) => {
    const init = { method: 'POST', headers: { authorization: `Bearer ${await minted}` }, body: '1' }
    return (await fetch(`${url}/publish/${name}`, init)).status
  }
  const all = { channels: ['room:*'] }
  expect(await post(backend.token('eve', all), 'room:2')).toBe(422)
  expect(
    await post(
      backend.token('eve', async () => all),
      'room:2',
    ),
  ).toBe(422)
  expect(await post(backend.token('eve', all), 'room:2:open')).toBe(200)
  expect(await post(backend.raw.token('eve', all), 'room:2')).toBe(200)

  for (const name of names.slice(3)) await reader.publish(name, forged)
  await backend.publish('room:1', { text: 'from the backend' })
  await expect.poll(() => seen).toEqual([...names.slice(3), 'room:1'])
})

test('a rule of init records senders, and the library reports one that does not', async () => {
  const printed = printedLines()
  const template = { history: true, subscribe: yes, publish: yes }
  const channels = defineChannels({ 'room:{id}': template, 'news:{id}': template })
  const flags = ['--history', 'room:* count 200, news:* sender no']
  const { url, route } = await start(flags, undefined, channels)
  const { client } = openPage(url, route)
  const subjects = []
  await client.subscribe('room:1', ({ subject }) => subjects.push(subject)).ready
  await client.publish('room:1', 'hello')
  await expect.poll(() => subjects).toEqual(['ann'])
  await expect.poll(() => printed).toHaveLength(1)
  expect(printed[0].split('\n').slice(1)).toEqual([
    expect.stringContaining('Set sender yes in its history rule for news:*.'),
  ])
})

test.each([
  ['* count 5', 1],
  ['room:* count 5 sender yes', 0],
  ['news:* count 5', 0],
])(
  'an embedded server with its own rule %s warns %i times of a lost sender',
  async (history, count) => {
    const channels = defineChannels({ 'room:{id}': { history: true, publish: yes } })
    const { warnings } = await startApplication(channels, { directives: { history } })
    expect(warnings.filter((text) => text.includes('no subject'))).toHaveLength(count)
  },
)

test('a gateway on a platform validates through the hook of an Express application', async () => {
  const printed = printedLines()
  const app = express()
  const origin = await listening(app)
  const cwd = folderWith()
  const flags = `--env --channels room:* --origin ${origin} --hook room:* ${origin}/api/publish`
  const { output } = await respcast(open, ['init', ...flags.split(' ')], { cwd }).ended
  const PORT = String(await freePort())
  const env = { ...parseEnv(output), PORT }
  await respcast(open, ['--platform', '--dir', '.', '--http-bind', '127.0.0.1'], { cwd, env }).says(
    'ready to accept connections',
  )
  const url = `http://127.0.0.1:${PORT}`
  const schema = z.number().transform((value) => value * 100)
  const channels = defineChannels({ 'room:{id}': { schema, subscribe: yes, publish: yes } })
  const backend = createBackend({ url, env, channels, timeoutMs: 60_000 })
  app.post('/api/publish', backend.hook())
  app.use(express.json())

  const { client } = openPage(url, backend.tokenRoute({ user: () => 'ann' }))
  const seen = []
  await client.subscribe('room:1', ({ data }) => seen.push(data)).ready
  await expect(client.publish('room:1', true)).rejects.toMatchObject({ prefix: 'REJECTED' })
  await client.publish('room:1', 5)
  await expect.poll(() => seen).toEqual([500])
  expect(printed).toEqual([])
})

test.each(
  variants(
    [
      ['has the default limit', (text) => text, 200],
      ['has a limit of 8 KB', (text) => `${text}jwt-max-token-size 8kb\n`, 66],
      ['has a limit in between', (text) => `${text}jwt-max-token-size 16kb\n`, 135],
    ],
    (_, at) => at === 1,
  ),
)('tokens fit a server that %s', async (_name, edit, count) => {
  printedLines()
  const { route, url } = await start(['--presence', 'user:*'], (path) =>
    writeFileSync(path('respcast.conf'), edit(readFileSync(path('respcast.conf'), 'utf8'))),
  )
  const names = Array.from({ length: 200 }, () => `user:${crypto.randomUUID()}`)
  expect(grantsOf(await (await route(tokenRequest(names))).text()).presence).toHaveLength(count)
  const { client } = openPage(url, route)
  const ready = names.flatMap((name) => [client.subscribe(name).ready, client.presence(name).ready])
  const outcomes = await Promise.allSettled(ready)
  expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(2 * count)
})
