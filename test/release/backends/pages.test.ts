import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJwt } from 'jose'
import { describe, expect, test } from 'vitest'
import { describeInChromium } from '../../browser/chromium.ts'
import { screenshot, screenshots } from '../../browser/example.ts'
import { FRAMEWORKS } from './backends.ts'
import { add, assertStatus, poll, press, shown, startSite } from './site.ts'
import { PATIENCE } from './stack.ts'

const withSettings = (text) => (folder) => appendFileSync(join(folder, 'shop/settings.py'), text)

/** Causes a gap. The page keeps its token. */
async function causeReload({ valkey }) {
  await valkey.ask('CLIENT', 'KILL', 'TYPE', 'pubsub')
}

/** Deletes the sessions, and causes a reload. */
async function assertEndOfSession(site, backend) {
  const ann = await site.logIn('ann')
  await site.insert('before')
  await causeReload(site)
  await site.assertEqual([ann], ['before'])
  await site.query(`delete from ${backend.sessions}`)
  await causeReload(site)
  await poll(() => ann.getAttribute('respcast-channel', 'error')).toBe('You are not signed in.')
  expect(await shown(ann)).toEqual([['before', 100]])
  await site.assertEqual([await site.logIn('ann', ann.context())], ['before'])
}

describeInChromium('the guide in a browser', (browser) => {
  const start = (backend, options) => startSite(browser(), backend, options)

  describe.each(Object.entries(FRAMEWORKS))('%s', (name, backend) => {
    test("shows a private list and a worker's progress, until a removal or a logout", async () => {
      const site = await start(backend)
      const [ann, bob] = [await site.logIn('ann'), await site.logIn('bob')]
      const secondTab = await site.openTab(ann.context())
      expect((await ann.request.get(`${site.origin}/teams/2/`)).status()).toBe(404)
      await bob.evaluate(`globalThis.percents = new Set()
        new MutationObserver(() => percents.add(document.querySelector('progress')?.value))
          .observe(document.body, { childList: true, subtree: true })`)
      const titles = ['Order <b>flour</b>', 'Print the menu']
      await add(ann, titles[0])
      await site.assertEqual([ann, bob, secondTab], titles.slice(0, 1))
      expect(await bob.evaluate('[...percents].some((value) => value > 0 && value < 100)')).toBe(
        true,
      )
      await add(ann, titles[1])
      await poll(async () => (await shown(ann))[1]?.[1]).toBeGreaterThan(0)
      await screenshot(ann, `${name}-live`)

      await press(ann, 'Remove bob')
      await assertStatus(bob, 'denied')
      await screenshot(bob, `${name}-removed`)
      await add(ann, 'Secret')
      await site.assertEqual([ann, secondTab], [...titles, 'Secret'])
      expect(await bob.content()).not.toContain('Secret')

      await press(ann, 'Log out')
      await poll(() => secondTab.getAttribute('respcast-channel', 'error')).toBe(
        'You are not signed in.',
      )
      await screenshot(secondTab, `${name}-logged-out`)

      await site.submitLogin(ann, 'ann')
      await site.assertEqual([ann], [...titles, 'Secret'])
      expect(new URL(ann.url()).pathname).toMatch(/^\/teams\/1\/?$/)
    })

    test('rechecks both users of a reassigned membership', async () => {
      const site = await start(backend)
      const bob = await site.logIn('bob')
      await site.runCode(backend.code.reassignMembership)
      await assertStatus(bob, 'denied')
      const rechecked = async () =>
        (await site.api.revocations()).revocations.map(({ target }) => target).toSorted()
      await poll(rechecked).toEqual(['1', '2'])
    })

    test('shows a session that has ended without a recheck, and a login returns to the page', async () => {
      const site = await start(backend)
      await assertEndOfSession(site, backend)
    })

    test("brings a user's other pages back from a logout, with a clock that is a minute behind", async () => {
      const site = await start(backend, { skewSeconds: -60 })
      const [phone, laptop] = [await site.logIn('ann'), await site.logIn('ann')]
      const renewed = laptop.waitForResponse('**/token', PATIENCE)
      await press(phone, 'Log out')
      const { iat } = decodeJwt(await (await renewed).text())
      const { revocations } = await site.api.revocations('1')
      // The first token after the recheck is good, so the page waits for no clock.
      expect(revocations.map(({ beforeMs }) => beforeMs < iat * 1000)).toEqual([true])
      await add(laptop, 'after the logout')
      await laptop.getByText('after the logout').waitFor(PATIENCE)
      expect(site.respcast.log).toMatch(/clock is 6\d s behind/)
    })

    test('shows a row from between rendering and subscribing, and one that overtakes the reload', async () => {
      const site = await start(backend)
      const ann = await site.logIn('ann')
      const context = (await site.logIn('bob')).context()
      await context.route(
        '**/token',
        (route) => site.insert('early').then(() => route.continue()),
        { times: 1 },
      )
      await context.pages()[0].close()
      await context.route(
        '**/tasks*{,/}',
        async (route) => {
          const response = await route.fetch()
          await add(ann, 'newer')
          await poll(async () => (await shown(ann)).at(-1)).toEqual(['newer', 100])
          await route.fulfill({ response })
        },
        { times: 1 },
      )
      await site.assertEqual([await site.openTab(context)], ['early', 'newer'])
    })

    test('renews its token, also after a login in another tab and after it has expired', async () => {
      const site = await start(backend, { lifetime: 6 })
      const [ann, bob] = [await site.logIn('ann'), await site.logIn('bob')]
      // This replaces the CSRF token.
      await (await site.logIn('bob', bob.context())).close()
      const renewed = await bob.waitForResponse('**/token')
      expect(renewed.status()).toBe(200)

      await bob.route('**/token', (route) => route.abort())
      await assertStatus(bob, 'pending')
      await add(ann, 'while expired')
      await site.assertEqual([ann], ['while expired'])
      expect(await shown(bob)).toEqual([])
      await bob.unrouteAll()
      await site.assertEqual([bob], ['while expired'])
      await assertStatus(bob, 'live')
    })

    test('follows restarts of Respcast, Valkey and the application', async () => {
      const site = await start(backend)
      const [ann, bob] = [await site.logIn('ann'), await site.logIn('bob')]
      const bobsTab = await site.openTab(bob.context())
      const pages = [ann]
      await site.without('respcast', async () => {
        await assertStatus(ann, 'pending')
        pages.push(await site.openTab(ann.context()))
        await add(ann, 'without Respcast')
        await press(bob, 'Log out')
        await bob.getByRole('button', { name: backend.login.button }).waitFor()
      })
      await site.assertEqual(pages, ['without Respcast'])
      await assertStatus(bobsTab, 'denied')
      await poll(async () => (await site.api.revocations('2')).revocations).not.toEqual([])

      // The pages are live again before the application answers their reload.
      await site.without('web', async () => {
        await site.valkey.kill()
        await site.insert('without Valkey')
        await assertStatus(ann, 'pending')
        const failed = ann.waitForResponse((response) => /tasks/.test(response.url()), PATIENCE)
        await site.valkey.start()
        expect((await failed).status()).toBe(502)
      })
      await site.assertEqual(pages, ['without Respcast', 'without Valkey'])
    })

    test('shares Valkey with the cache, and rechecks nobody for a rollback', async () => {
      const site = await start(backend, { change: backend.cacheInRedis })
      const ann = await site.logIn('ann')
      await site.runCode(backend.code.rollBackRemoval)
      await add(ann, 'kept')
      await site.assertEqual([ann], ['kept'])
      await site.api.ban('2')
      const state = async () => ({
        revoked: (await site.api.revocations()).revocations.map(({ target }) => target),
        oldest: (await site.api.history(backend.channel(1))).messages.at(-1).position,
      })
      const before = await state()
      expect(before.revoked).toEqual(['2'])

      await site.valkey.ask('CONFIG', 'SET', 'maxmemory', '16mb')
      for (let at = 0; at < 300; at++)
        await site.valkey.ask('SET', `cached:${at}`, 'x'.repeat(100_000), 'EX', '300')
      expect(await site.valkey.ask('EXISTS', 'cached:0', 'cached:1', 'cached:2')).toBeLessThan(3)
      await site.runCode(backend.code.clearCache)
      expect(await site.valkey.ask('EXISTS', 'cached:299')).toBe(0)
      await add(ann, 'after the flush')
      await site.assertEqual([ann], ['kept', 'after the flush'])
      expect(await state()).toEqual(before)
    })
  })

  test.each([
    ['deactivated', 'user.is_active = False; user.save()'],
    ['deleted', 'user.delete()'],
  ])('Django stops the pages of a user who is %s', async (_how, code) => {
    const site = await start(FRAMEWORKS.Django)
    const bob = await site.logIn('bob')
    // Without a signal, so that only the user's own one can cause the recheck.
    await site.query('delete from teams_membership')
    await site.runCode(`from django.db import transaction
user = User.objects.get(pk=2)
with transaction.atomic(): ${code}`)
    await assertStatus(bob, 'denied')
  })

  test('Django lets only the owner remove members', async () => {
    const site = await start(FRAMEWORKS.Django)
    const bob = await site.logIn('bob')
    expect(await bob.getByRole('button', { name: 'Remove' }).count()).toBe(0)
    const form = { csrfmiddlewaretoken: await bob.locator('[type=hidden]').first().inputValue() }
    const response = await bob.request.post(`${site.origin}/teams/1/remove/1/`, { form })
    expect(response.status()).toBe(403)
    expect(await site.query('select user_id from teams_membership')).toEqual([[1], [2]])
  })

  test('Django adds a task once for a double click, and reports a failure until it has one', async () => {
    const site = await start(FRAMEWORKS.Django)
    const ann = await site.logIn('ann')
    await ann.fill('[name=title]', 'once')
    await site.without('web', async () => {
      await press(ann, 'Add')
      await ann.getByText('The server did not confirm this.').waitFor()
      await screenshots(ann, 'django-failure')
    })
    await ann.getByRole('button', { name: 'Add' }).dblclick()
    await site.assertEqual([ann], ['once'])
    expect(await ann.locator('output').isVisible()).toBe(false)
    expect(await ann.inputValue('[name=title]')).toBe('')
  })

  test('Django shows no login page in the element, with LoginRequiredMiddleware', async () => {
    const change = withSettings(
      'MIDDLEWARE += ["django.contrib.auth.middleware.LoginRequiredMiddleware"]',
    )
    await assertEndOfSession(await start(FRAMEWORKS.Django, { change }), FRAMEWORKS.Django)
  })

  test('Django works for user and team 1000, with USE_THOUSAND_SEPARATOR', async () => {
    const change = withSettings(
      'USE_THOUSAND_SEPARATOR = True\nLOGIN_REDIRECT_URL = "/teams/1000/"',
    )
    const site = await start(FRAMEWORKS.Django, { change })
    await site.query(`update auth_user set id = 1000 where id = 1; update teams_team set id = 1000 where id = 1;
      delete from teams_membership; insert into teams_membership (team_id, user_id) values (1000, 1000)`)
    const ann = await site.logIn('ann')
    await add(ann, 'large ids')
    await site.assertEqual([ann], ['large ids'])
  })

  test('Rails works in development, without a worker', async () => {
    const { Rails } = FRAMEWORKS
    const site = await start({
      ...Rails,
      env: {},
      database: 'storage/development.sqlite3',
      programs: (port) => Rails.programs(port).slice(0, 1),
    })
    const [ann, bob] = [await site.logIn('ann'), await site.logIn('bob')]
    await add(ann, 'in development')
    await site.assertEqual([ann, bob], ['in development'])
    await press(ann, 'Remove bob')
    await assertStatus(bob, 'denied')
  })

  test('Laravel skips the tab that made a change with toOthers()', async () => {
    const site = await start(FRAMEWORKS.Laravel)
    const ann = await site.logIn('ann')
    const tabs = [ann, await site.openTab(ann.context())]
    for (const tab of tabs) {
      await assertStatus(tab, 'live')
      await tab.evaluate(`globalThis.events = 0
          document.addEventListener('respcast:event:App\\\\Events\\\\TaskChanged', () => events++)`)
    }
    await add(ann, 'own')
    await site.assertEqual(tabs, ['own'])
    // The worker's five steps reach both.
    await poll(() => Promise.all(tabs.map((tab) => tab.evaluate('events')))).toEqual([5, 6])
  })
})
