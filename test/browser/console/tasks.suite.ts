import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { textOf } from '../../support/topologies/ask-node.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { variant, variants } from '../../support/variants.ts'
import { operate } from './operator.ts'

/** The tasks of an operator, each checked against what the server does. */
export function testTasks(kind, browser, serverOf) {
  const open = (options) => operate(browser(), serverOf(), options)
  const logsIn = async (...login) => {
    const connection = await LineConnection.open(serverOf().port)
    return (await connection.ask('AUTH', ...login)).join(' ') === 'OK'
  }
  const testOnce = kind === 'standalone' ? test : variant
  const canWrite = ['standalone', 'one port'].includes(kind)

  test('each directive says what a restart makes of it, and the page follows the restart', async () => {
    const { console, page, confirm, set, whyNot, look } = await open()
    const unsaved = page.getByRole('row').filter({ hasText: 'becomes' })
    const expectRow = (name, text) => console.row(name).filter({ hasText: text }).waitFor()
    const winner = kind === 'embedded' ? 'option' : 'command line'
    await console.goTo('configuration')
    await expectRow('admin-port', 'stays')
    expect(await unsaved.allTextContents()).toEqual([])

    await set('acllog-max-len', '77')
    await expectRow('acllog-max-len', 'becomes 128')
    await console.waitFor('edit-warnings', 'will not survive a restart')
    if (canWrite) {
      await console.button('Write to file').click()
      await console.waitFor('rewritten', /acllog-max-len 77.*slowlog-max-len 50|slowlog.*acllog/)
      await console.waitFor('rewritten', 'in place of 128 from default')
      await console.waitFor('own-values', 'variables of this server: slowlog-max-len.')
      await look('write')
      await confirm.click()
      await expectRow('acllog-max-len', 'stays')
      await page.getByTestId('edit-warnings').waitFor({ state: 'detached' })
      expect(readFileSync(join(serverOf().cwd, 'respcast.conf'), 'utf8')).toContain('-len 77')
    } else {
      const reason = kind === 'workers' ? 'not available with workers' : 'without a config file'
      expect(await whyNot(console.button('Write to file'))).toContain(reason)
      await console.waitFor('unavailable', reason)
    }

    await console.goTo('configuration?name=slowlog-max-len')
    await console.waitFor('winning-source', winner)
    await look('directive')
    await set('slowlog-max-len', '60')
    await expectRow('slowlog-max-len', new RegExp(`60.*becomes 50.*${winner}`))
    if (canWrite) {
      await console.waitFor('edit-warnings', `where it is set at startup: ${winner}`)
      await console.button('Write to file').click()
      await confirm.click()
      await console.waitFor('notice', `A restart still changes slowlog-max-len (${winner})`)
    }
    await look(`configuration-${kind}`)

    await serverOf().stop()
    await console.waitFor('outage', 'Out of date')
    await serverOf().start()
    await page.getByRole('searchbox').fill('log-max-len')
    await expectRow('slowlog-max-len', /50default: 128stays/)
    await expectRow('acllog-max-len', canWrite ? /77default: 128stays/ : /128stays/)
    expect(await page.getByTestId('edit-warnings').count()).toBe(0)
  })

  test('Save to file works, or is disabled and says why', async () => {
    const { console, whyNot } = await open()
    await console.goTo('users')
    if (kind === 'embedded') {
      expect(await whyNot(console.button('Save to file'))).toContain('no ACL file')
      await console.waitFor('unavailable', 'no ACL file')
    } else {
      await console.button('Save to file').click()
      await console.waitFor('notice', 'ACL file written')
    }
  })

  testOnce('an edit never brings back a password that was rotated elsewhere', async () => {
    const { console, page, confirm, whyNot, look } = await open()
    const rotate = (word) => serverOf().ask('ACL', 'SETUSER', 'job', 'on', 'resetpass', `>${word}`)
    const [rules, save] = [page.getByTestId('rules'), page.getByTestId('save-user')]
    const edit = async () => rules.fill(`${await rules.inputValue()}\n+echo`)
    await rotate('first')
    await console.goTo('users?name=job')
    await edit()
    await save.click()
    // Even while the question is open.
    await confirm.waitFor()
    await rotate('second')
    await confirm.click()
    await console.waitFor('conflict', 'job was changed elsewhere')
    expect(await whyNot(save)).toContain('changed elsewhere')
    await look('conflict')
    await console.button('Discard changes').click()
    await edit()
    await save.click()
    await confirm.click()
    await console.waitFor('notice', 'job saved')
    expect([await logsIn('job', 'first'), await logsIn('job', 'second')]).toEqual([false, true])
  })

  testOnce(
    'an administrator cannot lock themselves out, but can change their password',
    async () => {
      const { console, page, confirm, whyNot } = await open()
      await console.goTo('users?name=admin')
      expect(await whyNot(console.button('Delete'))).toContain('Log in as another administrator')
      const rules = page.getByTestId('rules')
      const before = await rules.inputValue()
      for (const rule of [
        'off',
        'resetpass',
        'nopass',
        '<secret',
        'resetpass >',
        '-@admin',
        '-acl|setuser',
      ]) {
        await rules.fill(`${before}\n${rule}`)
        await page.getByTestId('save-user').click()
        await console.waitFor('problem', 'You cannot remove your own access')
        await console.button('Discard changes').click()
      }
      await serverOf().ask('ACL', 'SETUSER', 'admin', '-respcast|check')
      await page.reload()
      await rules.fill(`${before}\n-@admin`)
      await page.getByTestId('save-user').click()
      await console.waitFor('problem', 'you need the permission respcast|check')
      await serverOf().ask('ACL', 'SETUSER', 'admin', '+@all')
      await page.reload()
      await page.getByLabel('New password').fill('other')
      await page.getByTestId('save-user').click()
      await confirm.click()
      await console.waitFor('notice', 'admin saved')
      expect([await logsIn('admin', 'secret'), await logsIn('admin', 'other')]).toEqual([
        false,
        true,
      ])
      await serverOf().ask('ACL', 'SETUSER', 'admin', 'resetpass', '>secret')
    },
  )

  testOnce('a new user with a plain name can log in, or the editor says why not', async () => {
    const { console, page, confirm, field, look } = await open()
    await console.goTo('users?new')
    await field('Name').fill('reports')
    await console.waitFor('rule-warning', 'reports has no password, and cannot log in')
    await console.button('Generate').click()
    await page.getByTestId('rule-warning').waitFor({ state: 'detached' })
    const password = await field('Password').inputValue()
    await look('new-user')
    await page.getByTestId('save-user').click()
    await confirm.click()
    await console.waitFor('notice', 'reports saved')
    expect(await logsIn('reports', password)).toBe(true)
  })

  testOnce(
    'a dialog stays open if a selection is dragged out of it, and closes at a click outside',
    async () => {
      const { console, page } = await open()
      await console.goTo('users?name=viewer')
      await page.getByTestId('rules').hover()
      await page.mouse.down()
      await page.mouse.move(5, 5)
      await page.mouse.up()
      await page.getByTestId('rules').fill('on', { timeout: 5_000 })
      expect(page.url()).toContain('name=viewer')
      await page.mouse.click(5, 5)
      await page.getByRole('dialog').waitFor({ state: 'detached' })
    },
  )

  testOnce('the page of a user whose token expired during the session says so', async () => {
    const { console, look } = await open()
    await serverOf().join('brief', 'news', 3)
    await console.goTo('subject?user=jwt:brief')
    await console.waitFor('last-login', /^Last seen at .* The session ended: token expired\.$/)
    await look('expired')
  })

  test('the question about a role counts the sessions that it will close', async () => {
    const { console, page, confirm, look } = await open()
    const server = serverOf()
    for (let at = 0; at < 299; at++) await server.join(`m${at}`, at < 150 ? 'news' : 'room:1')
    await console.goTo('users?name=role:member')
    const rules = await console.rulesAsText()
    await rules.fill((await rules.inputValue()).replace('&news', ''))
    await page.getByTestId('save-user').click()
    await console.waitFor('affected', /^Of 299 live connections, 150 will be closed\..*140 more$/)
    await look('role')
    await confirm.click()
    await console.row('role:member').getByRole('link', { name: '149' }).waitFor()
    await server.ask('ACL', 'SETUSER', 'role:member', '&news')
  })

  testOnce(
    'a shorter ban states the one that applies, and one Undo lifts all of them',
    async () => {
      const { console, page, confirm, field, whyNot, look } = await open()
      await serverOf().ask('TOKEN', 'REVOKE', 'SUB', 'eve', 'FROM', 'default', 'HARD', 'TTL', '600')
      await console.goTo('subject?user=jwt:eve')
      await console.button('Ban').click()
      await field('Duration').selectOption('until undone')
      await confirm.click()
      await console.waitFor('notice', 'Banned: jwt:eve cannot connect until this is undone')
      await console.button('Ban').click()
      await field('Duration').selectOption('10 minutes')
      await console.waitFor('task-effect', /Already in effect: .*until this is undone/)
      expect(await whyNot(confirm)).toContain('would change nothing')
      await look('ban')
      await console.button('Cancel').click()
      expect(await logsIn('jwt', await serverOf().mint('eve'))).toBe(false)

      await page.getByRole('button', { name: /^Undo/ }).first().click()
      await confirm.waitFor()
      await look('undo')
      await confirm.click()
      await console.waitFor('notice', /Revocations .*, .* undone/)
      expect(await logsIn('jwt', await serverOf().mint('eve'))).toBe(true)
    },
  )

  testOnce('Undo lifts a wider ban only on request, and says that it still applies', async () => {
    const { console, page, confirm } = await open()
    for (const options of ['PERSIST REASON fraud', 'FROM default TTL 600 REASON spam'])
      await serverOf().ask(...`TOKEN REVOKE SUB fay HARD ${options}`.split(' '))
    await console.goTo('subject?user=jwt:fay')
    await page.getByRole('listitem').filter({ hasText: 'spam' }).getByRole('button').click()
    expect(await page.getByRole('checkbox', { name: /fraud/ }).isChecked()).toBe(false)
    await confirm.click()
    await console.waitFor('notice', /undone\. Still in effect\. Banned: .*until this is undone/)
    expect(await logsIn('jwt', await serverOf().mint('fay'))).toBe(false)
  })

  testOnce('a tail shows a truncated text as text', async () => {
    const { console, field, look } = await open()
    await console.goTo('tail')
    await field('Name').fill('long')
    await console.button('Listen').click()
    await console.waitFor('tail-status', 'Listening')
    const payload = Buffer.from(`a${'é'.repeat(3_000)}`).toString('latin1')
    await serverOf().ask('PUBLISH', 'long', payload)
    await console.waitFor('message', /truncated to 4,095 bytesaéééé/)
    await look('tail')
  })

  testOnce('a search puts the user of that name first', async () => {
    const { console, page, look } = await open()
    const byAddress = await connectRaw(serverOf().port)
    onTestFinished(() => byAddress.destroy())
    const port = /addr=[\d.]+:(\d+)/.exec(await byAddress.askBulk('CLIENT', 'INFO'))[1]
    await serverOf().join(`x${port}x`)
    await serverOf().join(port)
    await console.goTo('connections')
    await page.getByRole('searchbox').fill(port)
    const users = page.locator('[role=row][data-key] a[href*=subject]')
    await expect
      .poll(async () => (await users.allTextContents()).slice(0, 3), { timeout: 30_000 })
      .toEqual([`jwt:${port}`, `jwt:x${port}x`, 'default'])
    await look('search')
  })

  testOnce(
    'a space after a channel name is noticed, and closing a channel lists its users',
    async () => {
      const { console, page, confirm, look } = await open()
      await serverOf().join('ann', 'room:7')
      await console.goTo('channels')
      await page.getByLabel('Open by name').fill('room:7 ')
      await console.waitFor('space-warning', 'ends with a space')
      await console.button('Open').click()
      await page.getByRole('heading', { name: String.raw`room:7\x20` }).waitFor()
      await look('space')
      await page.getByTestId('space-warning').getByRole('link', { name: 'room:7' }).click()
      await page.getByRole('heading', { name: 'room:7', exact: true }).waitFor()
      await console.button('Close channel').click()
      await console.waitFor('sample', 'jwt:ann')
      await look('close')
      await confirm.click()
      await console.waitFor('notice', 'Closed: Token users cannot read or publish to room:7 until')
      const [record] = await serverOf().ask('TOKEN', 'REVOCATIONS', 'KIND', 'channel')
      expect(record.slice(4, 6).map(textOf)).toEqual(['target', 'room:7'])
    },
  )

  // It has no meaning for the other workers, which go on serving.
  test.each(
    variants(
      kind === 'workers' ? ['stops'] : ['stops', 'hangs'],
      (fault) => fault === 'stops' || kind === 'standalone',
    ),
  )('a server that %s is not shown as serving', async (fault) => {
    const { console, page, look } = await open()
    const server = serverOf()
    const serving = page.getByRole('row').filter({ hasText: 'serving' })
    await console.goTo('gateways')
    await serving.first().waitFor()
    if (fault === 'stops') await server.stop()
    else server.run.child.kill('SIGSTOP')
    try {
      await console.waitFor('outage', fault === 'stops' ? 'not connected' : 'not responding')
      expect(await serving.count()).toBe(0)
      await page
        .getByRole('row')
        .filter({ hasText: /–.*unknown/ })
        .first()
        .waitFor()
      await look(`gateways-${fault}`)
    } finally {
      if (fault === 'stops') await server.start()
      else server.run.child.kill('SIGCONT')
    }
    await serving.first().waitFor()
  })
}
