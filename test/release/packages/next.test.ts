import { chromium } from 'playwright-core'
import type { Browser, BrowserContext, Request } from 'playwright-core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { shellOptions } from '../../browser/chromium.ts'
import { clickTwice, warnsOnLeaving } from '../../browser/screens/gestures.ts'
import { folderWith } from '../../support/folder.ts'
import { pinned } from '../../support/programs/packaged.ts'
import { NextProject, PATIENCE, type Mode } from './next-project.ts'
import { counted, NextTab } from './next-tab.ts'

const REMOVED = 'A moderator removed you from the lobby.'
const UNAVAILABLE = 'The chat is unavailable. Try again in a moment.'
const SIGNALS = ['SIGTERM', 'SIGKILL'] as const
/** It outlasts the test, so every step happens in mid-answer. */
const ENDLESS = 'count to 9999'

/** Chromium itself logs these failed requests, which no script can prevent. */
const NO_SERVER = /^WebSocket connection to '.*\/ws' failed/
const NO_SESSION = /^Failed to load resource: .* 401/

/** The provider prints this once if its first connection fails, because a wrong proxy looks like an outage. */
const PROXY_ADVICE = /^Respcast has a token, but cannot connect/

/** Routes beside the guide's, for what it does not use. */
const EXTRAS = {
  'app/cached/route.js': `
    import { respcast, ROOM } from '../backend.js'
    export const fetchCache = 'force-cache'
    export const GET = async () => Response.json(await respcast.history(ROOM))`,
  'app/own-client/page.jsx': `
    'use client'
    import { use, useState } from 'react'
    import { connect } from 'respcast-client'
    import { RespcastProvider, useChannel } from 'respcast-client/react'
    function Last() {
      const { value, status } = useChannel('room:lobby', { from: { last: 1 } })
      return <p>{value?.data.text ?? status}</p>
    }
    export default function Page({ searchParams }) {
      const { url } = use(searchParams)
      const [client] = useState(() => connect(url, { lazy: true, authorize: '/api/token' }))
      return <RespcastProvider client={client}><Last /></RespcastProvider>
    }`,
}

const TYPED = {
  'package.json': '{ "type": "module" }',
  'tsconfig.json': '{ "compilerOptions": { "strict": true } }',
  'app/hook/route.ts': `
    import { createBackend } from 'respcast/backend'
    export const POST = createBackend().hook(({ payload }) => ({ payload }))`,
  'app/chat/[[...path]]/route.ts': `
    import { convertToModelMessages, streamText } from 'ai'
    import { MockLanguageModelV3 } from 'ai/test'
    import { after, type NextRequest } from 'next/server'
    import { answerRoutes } from 'respcast/answers'
    import { createBackend } from 'respcast/backend'
    export const { POST, GET, DELETE } = answerRoutes(createBackend(), {
      user: (request: NextRequest) => request.cookies.get('user')?.value ?? null,
      answer: async ({ messages, abortSignal }) =>
        streamText({ model: new MockLanguageModelV3(), messages: await convertToModelMessages(messages), abortSignal }),
      load: () => undefined,
      save: () => {},
      waitUntil: after,
    })`,
}

const project = new NextProject(folderWith({}, afterAll))
const tabs: NextTab[] = []
let tolerated: RegExp[]
let browser: Browser
let buildOutput: string

beforeAll(async () => {
  await project.create()
  for (const [file, text] of Object.entries(EXTRAS)) project.write(file, text)
  // Before the configuration exists, so the production tests also show that the build froze no URL.
  buildOutput = await project.build()
  await project.configure()
  // The full browser paints a background tab once a second, and a click waits for frames.
  browser = await chromium.launch(shellOptions())
  return () => browser.close()
}, 480_000)

async function open(context: BrowserContext, origin: string): Promise<NextTab> {
  const tab = new NextTab(await context.newPage())
  tabs.push(tab)
  await tab.page.goto(origin)
  return tab
}

async function visit(user: string, origin = project.first): Promise<NextTab> {
  const tab = await open(await browser.newContext(), origin)
  await tab.signIn(user)
  return tab
}

/** The same session at the other process: cookies ignore the port. */
async function secondTab({ page }: NextTab): Promise<NextTab> {
  const tab = await open(page.context(), project.second)
  await tab.live()
  return tab
}

async function htmlOf({ page }: NextTab): Promise<string> {
  const response = await page.request.get(page.url())
  expect(response.status()).toBe(200)
  return response.text()
}

/** Asks for the lobby, as a page does. */
async function tokenOf({ page }: NextTab): Promise<string> {
  const data = { channels: ['room:lobby'] }
  return (await page.request.post(`${project.first}/api/token`, { data })).text()
}

function readHistory(token: string): Promise<Response> {
  return fetch(`${project.url}/history/room:lobby`, {
    headers: { authorization: `Bearer ${token}` },
  })
}

async function stopRespcast(signal: NodeJS.Signals): Promise<void> {
  // A page that is still loading would get a 503, which has a test of its own.
  for (const tab of tabs) await expect.poll(() => tab.isResuming, PATIENCE).toBe(false)
  tolerated.push(NO_SERVER)
  await project.stopRespcast(signal)
}

/** Holds back a tab's requests. @returns A function that releases them. */
async function hold({ page }: NextTab, glob: string): Promise<() => void> {
  let release = (): void => {}
  const released = new Promise<void>((resolve) => (release = resolve))
  await page.route(glob, (route) => released.then(() => route.continue()))
  return release
}

/** Presses a button. @returns The request of its server action, which is not sent. */
async function intercept(tab: NextTab, button: string): Promise<Request> {
  tolerated.push(/net::ERR_FAILED/)
  await tab.page.route(tab.page.url(), (route) => route.abort(), { times: 1 })
  const failed = tab.page.waitForEvent(
    'requestfailed',
    (request) => 'next-action' in request.headers(),
  )
  await tab.button(button).click()
  return failed
}

test('builds with neither Respcast nor its variables, and without a warning', () => {
  expect(buildOutput).toContain('/api/chat/[[...path]]')
  expect(buildOutput).not.toMatch(/warning|error/i)
})

describe.each<Mode>(['production', 'development'])('in %s, with two processes', (mode) => {
  beforeAll(() => project.startNext(mode))
  afterAll(() => project.stop())

  beforeEach(async () => {
    tolerated = []
    project.output = ''
    project.remove('data')
    await project.startRespcast()
  })

  afterEach(async () => {
    // Shown for a failed test only.
    console.log(project.output)
    for (const tab of tabs.splice(0)) {
      console.log(await tab.page.locator('body').ariaSnapshot())
      expect.soft(await tab.badges()).toBe(0)
      expect
        .soft(tab.complaints.filter((text) => !tolerated.some((each) => each.test(text))))
        .toEqual([])
    }
    expect.soft(project.output).not.toMatch(/unhandledRejection|uncaughtException/)
    for (const context of browser.contexts()) await context.close()
    await project.stopRespcast('SIGKILL')
  })

  test('shows messages, presence, a rejection, a deletion and an answer with a tool call', async () => {
    const ann = await open(await browser.newContext(), project.first)
    await ann.inspect(`${mode}-sign-in`)
    await ann.signIn('ann')
    const bob = await visit('bob', project.second)
    await ann.expectOnline('ann', 'bob')
    await ann.say('Welcome to the lobby!')
    await bob.say('Cheap watches')
    await bob.send('See https://example.com')
    await bob.expectAlert('Links are not allowed here.')
    expect(await bob.lobby.getByRole('textbox').inputValue()).toBe('See https://example.com')
    await bob.inspect(`${mode}-rejected`)
    await bob.say('Sorry')
    await ann.button('Delete Cheap watches').click()
    for (const tab of [ann, bob])
      await tab.expectMessages(
        'ann: Welcome to the lobby!',
        'bob: Deleted by a moderator',
        'bob: Sorry',
      )
    for (const text of [await htmlOf(bob), await (await readHistory(await tokenOf(bob))).text()]) {
      expect(text).toContain('Sorry')
      expect(text).not.toContain('Cheap watches')
    }

    await ann.ask('Who is online?')
    await ann.page.getByText('Tool: who is online').waitFor()
    await ann.answers.getByText(/I can see (ann, bob|bob, ann) in the lobby.*Stop\./).waitFor()
    await ann.idle()
    expect(await bob.answers.count()).toBe(0)
    await ann.inspect(`${mode}-room`)
  })

  test('keeps a message deleted that is published again after its deletion', async () => {
    const [ann, bob] = [await visit('ann'), await visit('bob')]
    await bob.say('late')
    const script = (code) =>
      project.type(`node --env-file=.env.local --input-type=module -e "
        import { createBackend } from 'respcast/backend'
        const respcast = createBackend()
        ${code}"`)
    const original = await script(`
      const { messages } = await respcast.history('room:lobby')
      console.log(btoa(messages.at(-1).payload))`)
    expect(JSON.parse(atob(original.trim())).text).toBe('late')
    await ann.button('Delete late').click()
    await bob.expectMessages('bob: Deleted by a moderator')
    await script(`await respcast.publish('room:lobby', atob('${original.trim()}'))`)
    await ann.say('after')
    await bob.expectMessages('bob: Deleted by a moderator', 'ann: after')
  })

  test('renders the room on the server, and goes live without a hole', async () => {
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    await bob.say('stored')
    expect(await htmlOf(ann)).toContain('<p>stored</p>')
    const release = await hold(ann, '**/api/token')
    await ann.page.reload()
    await bob.say('between')
    await ann.expectMessages('bob: stored')
    release()
    await ann.say('after')
    await ann.expectMessages('bob: stored', 'bob: between', 'ann: after')
  })

  test('switches users without a page load, and leaves nothing of the first', async () => {
    tolerated.push(NO_SESSION)
    const tab = await visit('ann')
    const { loads } = tab
    await tab.say('first')
    await tab.ask(ENDLESS)
    const before = await tab.countsPast(3)
    await tab.lobby.getByRole('textbox').fill('draft')
    await tab.button('Sign out').click()
    await tab.signIn('bob')
    expect(await tab.lobby.getByRole('textbox').inputValue()).toBe('')
    await tab.say('second')
    await tab.expectMessages('ann: first', 'bob: second')
    await tab.ask('count to 2')
    await tab.countsPast(1)
    await tab.idle()
    expect(await tab.page.getByLabel('Answers').locator('p').allTextContents()).toEqual([
      'count to 2',
      '1 2',
    ])
    expect(await htmlOf(tab)).not.toContain(ENDLESS)

    await tab.button('Sign out').click()
    await tab.signIn('ann')
    await tab.countsPast(await tab.countsPast(before))
    await tab.button('Stop').click()
    await tab.idle()
    await expect.poll(() => tab.sockets.size).toBe(1)
    expect(tab.loads).toBe(loads)
  })

  test('ends the token, the cookie and other tabs at sign-out, but not another device', async () => {
    tolerated.push(NO_SESSION)
    const bob = await visit('bob')
    const [other, device, token] = [await secondTab(bob), await visit('bob'), await tokenOf(bob)]
    const copy = await browser.newContext({ storageState: await bob.page.context().storageState() })
    expect((await readHistory(token)).status).toBe(200)
    await bob.button('Sign out').click()
    await other.expectAlert('You are not signed in.')
    await expect.poll(() => bob.sockets.size + other.sockets.size).toBe(0)
    expect((await readHistory(token)).status).toBe(401)
    expect((await copy.request.post(`${project.second}/api/token`)).status()).toBe(401)
    await device.say('still here')
  })

  test("keeps a tab that still shows the first user out of the second's chat", async () => {
    tolerated.push(NO_SESSION, /^Failed to load resource: .* 409/)
    const tab = await visit('ann')
    const stale = await secondTab(tab)
    await tab.button('Sign out').click()
    await tab.signIn('bob')
    await stale.ask('count to 7')
    await stale.page.getByText('Another user has signed in. Reload the page.').waitFor()
    await stale.lobby.getByRole('alert').waitFor()
    expect(await htmlOf(tab)).not.toContain('count to 7')
  })

  test('resumes an answer after a reload, and cancels it through the other process', async () => {
    const ann = await visit('ann')
    await ann.ask(ENDLESS)
    const before = await ann.countsPast(5)
    await ann.page.reload()
    await ann.countsPast(await ann.countsPast(before))
    await ann.inspect(`${mode}-answer`)
    const other = await secondTab(ann)
    await other.countsPast(before)
    await other.button('Stop').click()
    await other.idle()
    await ann.idle()
    // An answer is stored when its model call has ended.
    const text = await ann.answers.innerText()
    await expect.poll(() => htmlOf(other), PATIENCE).toContain(`<p>${text}</p>`)
    await ann.ask('count to 3')
    await expect.poll(() => ann.answers.allTextContents(), PATIENCE).toEqual([text, '1 2 3'])
    await ann.idle()
  })

  test.each(SIGNALS)('completes an answer across a restart by %s', async (signal) => {
    const ann = await visit('ann')
    await ann.ask('count to 150')
    await ann.countsPast(2)
    await stopRespcast(signal)
    await project.startRespcast()
    await ann.countsPast(149)
    await ann.idle()
    await ann.ask('count to 3')
    await expect
      .poll(() => ann.answers.allTextContents(), PATIENCE)
      .toEqual([counted(150), '1 2 3'])
    await ann.idle()
  })

  test('cancels an answer through the other process after a crash', async () => {
    const ann = await visit('ann')
    await ann.ask(ENDLESS)
    const before = await ann.countsPast(2)
    await stopRespcast('SIGKILL')
    await project.startRespcast()
    const other = await secondTab(ann)
    await other.button('Stop').click()
    await other.idle()
    await ann.idle()
    expect(await other.countsPast(before)).toBe(await ann.countsPast(before))
  })

  test.each(SIGNALS)('shows what a page missed before a restart by %s', async (signal) => {
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    await bob.say('one')
    const release = await hold(ann, '**/api/token')
    await ann.page.reload()
    const { loads } = ann
    await bob.say('two')
    await stopRespcast(signal)
    await project.startRespcast()
    release()
    await ann.say('three')
    for (const tab of [ann, bob]) {
      await tab.expectMessages('bob: one', 'bob: two', 'ann: three')
      await tab.expectOnline('ann', 'bob')
    }
    expect(ann.loads).toBe(loads)
  })

  test('renders and signs out while Respcast is down, and goes live without a duplicate', async () => {
    tolerated.push(NO_SESSION, PROXY_ADVICE, /^Failed to load resource: .* 503/)
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    const token = await tokenOf(bob)
    await bob.say('one')
    await stopRespcast('SIGTERM')
    await ann.page.reload()
    await ann.expectMessages('bob: one')
    await ann.lobby.getByText('Connecting').waitFor()
    await bob.ask('count to 3')
    await bob.send('lost')
    await bob.expectAlert('There is no connection. Your message was not sent.')
    for (const { page } of [ann, bob]) await page.getByText(UNAVAILABLE, { exact: true }).waitFor()
    await bob.inspect(`${mode}-down`)
    await bob.button('Sign out').click()
    await bob.button('Sign in as bob').waitFor()
    await project.startRespcast()
    await ann.live()
    await ann.page.getByText(UNAVAILABLE).waitFor({ state: 'detached' })
    await ann.say('two')
    await ann.expectMessages('bob: one', 'ann: two')
    await ann.ask('count to 3')
    await ann.countsPast(2)
    await ann.idle()
    await expect.poll(async () => (await readHistory(token)).status, PATIENCE).toBe(401)

    const advice = [ann, bob].map((tab) => tab.complaints.filter((text) => PROXY_ADVICE.test(text)))
    expect(advice.map(({ length }) => length)).toEqual([1, 0])
    expect(await ann.badges()).toBe(mode === 'development' ? 1 : 0)
    await ann.page.goto('about:blank')
  })

  test('removes a member, which lasts over a restart, and says why after a reload', async () => {
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    const token = await tokenOf(bob)
    await ann.button('Remove bob').click()
    await bob.expectAlert(REMOVED)
    await ann.expectOnline('ann')
    await ann.say('members only')
    await bob.inspect(`${mode}-removed`)
    expect(bob.complaints).toEqual([])

    await stopRespcast('SIGKILL')
    await project.startRespcast()
    await bob.ask('Who is online?')
    await bob.answers.getByText(/I can see no one.*Stop\./).waitFor()
    await bob.idle()
    await bob.expectAlert(REMOVED)
    expect(await bob.badges()).toBe(0)
    await bob.page.reload()
    await bob.expectAlert(REMOVED)
    expect(await htmlOf(bob)).not.toContain('members only')
    expect((await readHistory(token)).status).toBe(401)
    expect((await readHistory(await tokenOf(bob))).status).toBe(403)
  })

  test('runs an action once for a double click, and shows its result in other tabs', async () => {
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    const other = await secondTab(ann)
    await clickTwice(ann.button('Remove bob'), () => ann.button('Readmit bob').waitFor())
    await other.button('Readmit bob').waitFor()
    await bob.expectAlert(REMOVED)

    await ann.page.getByLabel('Question').fill(ENDLESS)
    await clickTwice(ann.button('Ask'), () => ann.button('Stop').waitFor())
    await ann.countsPast((await ann.countsPast(2)) + 10)
    await ann.button('Stop').click()
    await ann.idle()
    await other.button('Readmit bob').click()
    await bob.live()
    await expect.poll(() => ann.button('Readmit').count(), PATIENCE).toBe(0)
  })

  test('shows no member as online in an outage, and warns of an unsent message until it ends', async () => {
    const ann = await visit('ann')
    await ann.expectOnline('ann')
    await stopRespcast('SIGTERM')
    await ann.expectOnline()
    await ann.send('kept')
    expect(await warnsOnLeaving(ann.page)).toBe(true)
    await ann.expectAlert('There is no connection. Your message was not sent.')
    await project.startRespcast()
    await ann.expectAlert('Your message was not sent. Try again.')
    await ann.button('Send').click()
    await ann.expectMessages('ann: kept')
    await expect.poll(() => warnsOnLeaving(ann.page), PATIENCE).toBe(false)
  })

  test('readmits a member only for a moderator, and his open page returns to the room', async () => {
    const [ann, bob] = [await visit('ann'), await visit('bob', project.second)]
    const { loads } = bob
    await ann.button('Remove bob').click()
    await bob.expectAlert(REMOVED)
    await ann.button('Readmit bob').waitFor()
    const request = await intercept(ann, 'Readmit bob')
    const headers = { 'next-action': request.headers()['next-action'] ?? '', origin: project.first }
    const own = await bob.page.request.post(request.url(), { headers, data: request.postData() })
    expect(own.status()).toBe(500)
    expect((await readHistory(await tokenOf(bob))).status).toBe(403)

    await ann.button('Readmit bob').click()
    await bob.live()
    await bob.say('back')
    await ann.expectMessages('bob: back')
    await ann.expectOnline('ann', 'bob')
    expect(bob.loads).toBe(loads)
  })

  test.each([
    ['Delete hello', 'Deleted by a moderator'],
    ['Remove bob', REMOVED],
  ])('runs the action "%s" only for a moderator', async (button, effect) => {
    const [ann, bob] = [await visit('ann'), await visit('bob')]
    await bob.say('hello')
    const request = await intercept(ann, button)
    await ann.expectAlert('That failed. Try again.')
    const headers = { 'next-action': request.headers()['next-action'] ?? '', origin: project.first }
    const callAs = async (context: BrowserContext) =>
      (await context.request.post(request.url(), { headers, data: request.postData() })).status()
    expect(await callAs(bob.page.context())).toBe(500)
    expect(await callAs(await browser.newContext())).toBe(500)
    expect(await htmlOf(bob)).toContain('<p>hello</p>')
    expect(await callAs(ann.page.context())).toBe(200)
    await bob.lobby.getByText(effect).waitFor()
  })

  test("keeps backend calls out of Next.js's fetch cache", async () => {
    const ann = await visit('ann')
    for (const text of ['first', 'second', 'third']) {
      await ann.say(text)
      expect(await (await fetch(`${project.first}/cached`)).text()).toContain(text)
    }
  })

  test('renders and hydrates with a lazy client of respcast-client', async () => {
    const ann = await visit('ann')
    await ann.say('hello')
    await ann.page.goto(`${project.first}/own-client?url=${project.url.replace('http', 'ws')}/ws`)
    expect(await htmlOf(ann)).toContain('<p>pending</p>')
    await ann.page.getByText('hello').waitFor()
  })

  if (mode === 'production') return

  test('keeps one socket, the room and a running answer across hot reloads', async () => {
    const ann = await visit('ann')
    const { loads } = ann
    await ann.say('before')
    await ann.ask(ENDLESS)
    await ann.countsPast(2)
    for (const [file, end] of Object.entries({
      room: '</form>',
      layout: '</header>',
      assistant: '</form>',
    })) {
      const path = `app/${file}.jsx`
      project.write(path, project.read(path).replace(end, `<i>edited ${file}</i>${end}`))
      await ann.page.getByText(`edited ${file}`).waitFor()
      await ann.countsPast(await ann.countsPast(2))
    }
    await ann.button('Stop').click()
    await ann.idle()
    await ann.say('after')
    await ann.expectMessages('ann: before', 'ann: after')
    await expect.poll(() => ann.sockets.size).toBe(1)
    expect(ann.loads).toBe(loads)
  })

  test("would notice Next.js's error badge", async () => {
    const ann = await visit('ann')
    tolerated.push(/^on purpose$/)
    await ann.page.evaluate(`console.error('on purpose')`)
    await expect.poll(() => ann.badges(), PATIENCE).toBe(1)
    await ann.page.goto('about:blank')
  })
})

test.each(['turbopack', 'webpack'])('passes the type checks of routes with %s', async (bundler) => {
  for (const [file, text] of Object.entries(TYPED)) project.write(`${bundler}/${file}`, text)
  await project.type(`npm install ${pinned('typescript', '@types/node', '@types/react').join(' ')}`)
  expect(await project.type(`npx next build ${bundler} --${bundler}`)).toContain(
    'Running TypeScript',
  )
})
