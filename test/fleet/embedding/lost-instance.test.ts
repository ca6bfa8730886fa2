import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startDesk } from '../../support/application/two-instances.ts'
import { freePort } from '../../support/network/free-port.ts'
import { TcpProxy } from '../../support/topologies/tcp-proxy.ts'
import { variant, variants } from '../../support/variants.ts'

const LEASE_SECONDS = 5
const directives = { 'upstream-lease': LEASE_SECONDS }
const expectPages = (...pages) =>
  expect.poll(() => pages.map((page) => `${page.list.status} ${page.shown}`), { timeout: 110_000 })

describe.each(variants([true, false]))('with history: %s', (history) => {
  test('a crash between a commit and its publish and recheck leaves no page wrong', async () => {
    const { instances, open } = await startDesk(onTestFinished, { history, directives })
    const [a, b] = instances
    const [ann, bob] = [open('ann', a.port), open('bob', a.port)]
    await expectPages(ann, bob).toEqual(['live first', 'live first'])
    await b.crash({ text: 'second', removed: 'bob' })
    await expectPages(ann).toEqual(['live second'])
    await expect.poll(() => bob.list.status, { timeout: 60_000 }).toBe('denied')
    expect(ann.loadsMs).toHaveLength(2)
  })

  test('a publish that fails in a short outage of one instance leaves no page wrong', async () => {
    const { valkey, instances, start, open } = await startDesk(onTestFinished, { history })
    const link = await TcpProxy.start(valkey.port)
    onTestFinished(() => link.stop())
    const third = await start(await freePort(), link.port)
    const ann = open('ann', instances[0].port)
    await expectPages(ann).toEqual(['live first'])
    await link.stop()
    await third.store('second')
    await link.accept()
    await expectPages(ann).toEqual(['live second'])
  })
})

variant('an orderly restart, and a script that is killed, cause no reload', async () => {
  const { instances, start, open } = await startDesk(onTestFinished, { directives })
  const [a, b] = instances
  const pages = [open('ann', a.port), open('bob', b.port)]
  await expectPages(...pages).toEqual(['live first', 'live first'])
  await (await start('none')).stop('SIGKILL')
  await b.stop('SIGTERM')
  await start(b.port)
  await sleep(2000 * LEASE_SECONDS)
  await expectPages(...pages).toEqual(['live first', 'live first'])
  expect(pages.map(({ loadsMs }) => loadsMs.length)).toEqual([1, 1])
})
