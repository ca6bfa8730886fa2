import { expect, test } from 'vitest'
import { BackendError } from '../../../../server/index.ts'
import { embedIn, hostApplication, serve } from '../../../support/application/host-application.ts'

async function start() {
  const app = hostApplication()
  await embedIn(app, { directives: { history: '*', user: 'default off' } })
  return app
}

test('a ban closes a page, and is audited as the application', async () => {
  const app = await start()
  const page = await (await serve(app)).subscriber('/ws', 'room')
  expect(await app.respcast.ban('42', { reason: 'spam' })).toMatchObject({ sessions: 1 })
  await expect.poll(() => page.isClosed).toBe(true)
  expect(await app.respcast.audit()).toMatchObject({
    entries: [{ by: 'app.respcast', reason: 'spam' }],
  })
})

test('publish takes an id or a batch, also during a long poll', async () => {
  const app = await start()
  await serve(app)
  const { respcast } = app
  const poll = respcast.read({ other: '0' }, { waitMs: 60_000 })
  for (let i = 0; i < 2; i++) expect(await respcast.publish('room', 'a', { id: '1' })).toBe(0)
  const batch = ['room', 'other'].map((channel) => ({ channel, payload: Buffer.from('b') }))
  expect(await respcast.publishBatch(batch)).toEqual([0, 0])
  expect((await poll).messages).toHaveLength(1)
  expect((await respcast.history('room')).messages.map(({ payload }) => payload)).toEqual([
    'b',
    'a',
  ])
})

test('a call ends with a typed error, or with the reason of its signal', async () => {
  const app = await start()
  await serve(app)
  const read = (options) => app.respcast.read({ room: '$' }, { waitMs: 60_000, ...options })
  await expect(read({ wait: 1 })).rejects.toBeInstanceOf(BackendError)
  await expect(read({ timeoutMs: 5 })).rejects.toMatchObject({ code: 'TIMEOUT' })
  await expect(read({ signal: AbortSignal.timeout(5) })).rejects.toMatchObject({
    name: 'TimeoutError',
  })
  const pending = read({}).catch((error) => error)
  await app.close()
  expect(await pending).toBeInstanceOf(BackendError)
  await expect(app.respcast.ban('42')).rejects.toMatchObject({ code: 'STOPPED', retry: false })
})

test('works in the hooks of the start and the stop', async () => {
  const app = await start()
  const results = []
  app.addHook('onReady', async () => void results.push(await app.respcast.ban('42')))
  app.addHook('onClose', async () => void results.push(await app.respcast.unban('42')))
  await serve(app)
  await app.close()
  expect(results).toMatchObject([{ sessions: 0 }, { lifted: 1 }])
})
