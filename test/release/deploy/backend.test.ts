import { expect, test } from 'vitest'
import { createBackend } from '../../../server/backend/index.ts'
import { streamAnswers } from '../../support/deployed/answers.ts'
import { deploy } from '../../support/deployed/deployment.ts'
import { opener } from '../../support/wire/opened.ts'

const open = opener()

/** With a timeout that a busy machine meets. The tests count rejected requests, so a retry hides none. */
const start = () => deploy((stop) => open.onEnd(stop), [], 60_000)
const all = (length, call) => Promise.all(Array.from({ length }, (_, at) => call(at)))
const failuresIn = (responses) => responses.filter(({ status }) => status !== 200)

test('40 answers stream to their pages while ten users are banned', async () => {
  const { whole, bans, errors, responses } = await streamAnswers(await start(), 40, 3)
  expect({ whole, errors, failures: failuresIn(responses) }).toEqual({
    whole: 40,
    errors: [],
    failures: [],
  })
  expect(bans.map(({ sessions }) => sessions)).toEqual(Array(10).fill(1))
})

test.each([
  ['batched', {}, 20],
  ['one by one', { autoBatch: false }, Infinity],
])('1,000 publishes reach a page, %s', async (_, more, most) => {
  const { options, openPage, responses } = await start()
  const { publish } = createBackend({ ...options, ...more })
  const received = []
  const page = await openPage('42', { channels: ['room:7'] })
  await page.subscribe('room:7', (message) => received.push(message)).ready
  expect(await all(1000, (at) => publish('room:7', `${at}`.padEnd(200)))).toEqual(
    Array(1000).fill(1),
  )
  await expect.poll(() => received.length).toBe(1000)
  expect(failuresIn(responses)).toEqual([])
  expect(responses.length).toBeLessThan(most)
})

test('a backend is served while wrong passwords from its address are throttled', async () => {
  const { backend, options, responses } = await start()
  await backend.position('room:7')
  const init = { method: 'POST', headers: { authorization: `Basic ${btoa('backend:wrong')}` } }
  const guesses = all(600, () =>
    options.fetch(`${options.url}/api/ban`, init).then((response) => response.text()),
  )
  await expect.poll(() => responses.some(({ status }) => status === 429)).toBe(true)
  await all(200, (at) => backend.signOut(at))
  await guesses
  expect(failuresIn(responses).filter(({ name }) => name !== 'ban')).toEqual([])
})
