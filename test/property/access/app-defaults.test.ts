import { describe, expect, test } from 'vitest'
import { tokenFor } from '../../support/token/tokens.ts'
import { finished, pass, World } from './world.ts'

const FORMS = {
  authorize: (provider) => ({ authorize: provider }),
  'a token function with appDefaults': (provider) => ({ token: provider, appDefaults: true }),
  'a fixed token with appDefaults': (_provider, token) => ({ token, appDefaults: true }),
}

const granting = (...channels) => tokenFor({ channels })

describe.each(Object.entries(FORMS))('%s', (form, optionsOf) => {
  const isFixed = form.includes('fixed')
  /** The reasons for which a function is called. */
  const calls = (...reasons) => (isFixed ? [] : reasons)

  /** A page whose provider returns `source.token`, as the cache of an identity provider's SDK does. */
  async function start(options = {}) {
    const world = new World()
    const source = { token: granting('doc:1', 'order:1') }
    const reasons = []
    const provider = ({ reason }) => (reasons.push(reason), source.token)
    const page = world.page('ann', {
      codec: undefined,
      ...optionsOf(provider, source.token),
      ...options,
    })
    const denials = []
    page.client.on('denied', ({ name, code }) => denials.push(`${code} ${name}`))
    const doc = page.open('doc:1')
    await pass(1)
    return { world, page, client: page.client, doc, source, reasons, denials }
  }

  test.each([
    [{}, [{ n: 1 }, { n: 2 }]],
    [{ codec: 'text' }, ['{"n":1}', '{"n":2}']],
    [{ resume: false }, [{ n: 1 }]],
  ])('with %j, a page that reconnects gets %j', async (options, messages) => {
    const { world, doc } = await start(options)
    world.publish('doc:1', { n: 1 })
    await pass(1)
    world.cut()
    world.publish('doc:1', { n: 2 })
    await pass(5)
    expect(doc.messages).toEqual(messages)
  })

  test('a denied subscription asks once, stays denied, and starts with a later token', async () => {
    const { world, page, client, source, reasons, denials } = await start()
    const views = ['order:1', 'doc:2', 'doc:3'].map((name) => page.open(name))
    await pass(30)
    expect(denials).toEqual(['NOPERM doc:2', 'NOPERM doc:3'])
    world.cut()
    await pass(30)
    expect(views.map(({ status }) => status)).toEqual(['live', 'denied', 'denied'])
    expect(reasons).toEqual(calls('initial', 'denied'))

    source.token = granting('doc:*')
    await finished(isFixed ? client.authenticate(source.token) : client.refreshToken())
    await pass(1)
    expect(views[1].status).toBe('live')
  })

  test('a denial rejects ready, and each retry asks once', async () => {
    const { page, reasons } = await start()
    const view = page.open('doc:2')
    const denied = { code: 'ERR_DENIED', prefix: 'NOPERM' }
    await expect(finished(view.ready)).rejects.toMatchObject(denied)
    await expect(finished(view.retry())).rejects.toMatchObject(denied)
    await pass(30)
    expect(reasons).toEqual(calls('initial', 'denied', 'denied'))
  })

  test('a channel that only a new token grants needs a function', async () => {
    const { page, source } = await start()
    source.token = granting('doc:*')
    const view = page.open('doc:2')
    await pass(1)
    expect(view.status).toBe(isFixed ? 'denied' : 'live')
  })

  test.each([false, true])('denied publishes with retry %s ask once', async (retry) => {
    const { client, reasons } = await start({ retry })
    for (const n of [1, 2, 3])
      await expect(finished(client.publish('form:1', n))).rejects.toMatchObject({
        prefix: 'NOPERM',
      })
    await pass(30)
    expect(reasons).toEqual(calls('initial', 'denied'))
  })

  test('only authorize asks before a granted publish, and after an outage', async () => {
    const { world, client, reasons } = await start()
    await finished(client.publish('order:1', 1))
    world.stop()
    await pass(3)
    world.start()
    await pass(40)
    expect(client.state.status).toBe('online')
    expect(reasons).toEqual(
      calls('initial', ...(form === 'authorize' ? ['denied', 'expiring'] : [])),
    )
  })

  test('a payload that JSON would empty is rejected', async () => {
    const { client } = await start()
    await expect(client.publish('doc:1', new Set('a'))).rejects.toThrow(TypeError)
  })

  test('a revoked channel is denied without a loop', async () => {
    const { world, doc, reasons } = await start()
    await finished(world.hosts[0].removeMember('doc:1', '42'))
    await pass(60)
    expect(doc.status).toBe('denied')
    expect(reasons).toEqual(calls('initial', 'denied'))
  })

  test('a recheck of a channel ends with a newer token', async () => {
    const { world, client, doc, source, reasons } = await start()
    await finished(world.hosts[0].recheckChannel('doc:1'))
    await pass(60)
    // A route is asked until its token is newer. For a cache, only the refresh goes on.
    const isRoute = form === 'authorize'
    expect(doc.status).toBe(isRoute ? 'pending' : 'denied')
    expect(reasons.filter((reason) => reason === 'denied').length > 1).toBe(isRoute)

    source.token = tokenFor({ channels: ['doc:1'] }, { iat: Math.floor(Date.now() / 1000) })
    if (isFixed) await finished(client.authenticate(source.token))
    await pass(31)
    expect(doc.status).toBe('live')
  })
})

test('without appDefaults, a token gives bytes and a denial ends the subscription', async () => {
  const world = new World()
  const page = world.page('ann', { codec: undefined, token: () => granting('doc:1') })
  const [granted, denied] = ['doc:1', 'doc:2'].map((name) => page.open(name))
  await pass(1)
  world.publish('doc:1', 1)
  await pass(1)
  expect([granted.messages, denied.status]).toEqual([[Uint8Array.of(49)], 'ended'])
})
