import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { describeInChromium } from '../../browser/chromium.ts'
import { deploy, untilReady } from '../../browser/console/deployment.ts'
import { operate } from '../../browser/console/operator.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'

/** Two gateways that share one file, the second with its ports as flags. */
async function startFleet() {
  const upstream = await startStandalone()
  onTestFinished(() => upstream.stop())
  const first = await deploy('standalone', onTestFinished, {
    upstream: upstream.url,
    // Longer than the test, so that only asking a gateway can show that it is gone.
    'upstream-lease': 120,
    'node-name': 'first',
  })
  const [port, httpPort, adminPort] = [await freePort(), await freePort(), await freePort()]
  const flags = `--port ${port} --http-port ${httpPort} --admin-port ${adminPort} --node-name second`
  const run = first.spawn(
    ...flags.split(' '),
    '--dir',
    folderWith(),
    '--aclfile',
    join(first.cwd, 'users.acl'),
  )
  await untilReady(adminPort)
  return { upstream, first, second: { run, adminPort, url: `http://127.0.0.1:${adminPort}/` } }
}

describeInChromium('the console of two gateways', (browser) => {
  test('Write to file lists the flags of this gateway, and warns of a shared file', async () => {
    const { first, second } = await startFleet()
    const file = () => readFileSync(join(first.cwd, 'respcast.conf'), 'utf8')
    const before = file()
    const { console, look } = await operate(browser(), second)
    await console.goTo('configuration')
    await console.button('Write to file').click()
    await console.waitFor('rewritten', `admin-port ${second.adminPort} from command line`)
    await console.waitFor('own-values', /http-port.*Another gateway that uses the same file/)
    await look('shared-file')
    await console.button('Cancel').click()
    expect(file()).toBe(before)
  })

  test('a dead gateway, an unconfirmed ban and a stopped upstream are shown as such', async () => {
    const { upstream, first, second } = await startFleet()
    const { console, page, confirm, look } = await operate(browser(), first)
    const expectRow = (name, text) =>
      page.getByRole('row').filter({ hasText: name }).filter({ hasText: text }).waitFor()
    await console.goTo('gateways')
    await expectRow('second', 'serving')
    second.run.child.kill('SIGKILL')
    await expectRow('second', /–.*no response/)
    await console.waitFor('gateway-warning', 'second is not responding')
    await look('dead-gateway')

    for (let times = 0; times < 2; times++) {
      await console.goTo('subject?user=jwt:eve')
      await console.button('Ban').click()
      await page.getByLabel('Duration').selectOption(['1 hour', '1 day'][times])
      await confirm.click()
      await page.getByRole('dialog').waitFor({ state: 'detached' })
      await console.waitFor('notice', /^Banned: jwt:eve .* Not all gateways have confirmed/)
    }
    await look('unconfirmed')
    await page.getByRole('button', { name: /^Undo/ }).first().click()
    await confirm.click()
    await console.waitFor('notice', /Revocations .* undone/)
    const eve = await LineConnection.open(first.port)
    expect(await eve.ask('AUTH', 'jwt', await first.mint('eve'))).toEqual(['OK'])

    await console.goTo('gateways')
    await upstream.node.kill()
    await expectRow('first', 'not ready')
    await expectRow('second', 'unknown')
    await console.waitFor('gateway-warning', /This gateway is not ready: .*upstream/)
    await look('no-upstream')
  }, 180_000)
})
