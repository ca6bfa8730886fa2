import { expect, onTestFinished, test } from 'vitest'
import { project, WAYS } from '../../support/application/embedding-process.ts'
import { usePostgres } from '../../support/outbox/bed.ts'
import { TEST_SECRET } from '../../support/server.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'
import { untilEnd } from '../../support/until-end.ts'
import { variants } from '../../support/variants.ts'

const newDatabase = usePostgres()

const SECRET = { RESPCAST_JWT_SECRET: TEST_SECRET.toString() }

test.each(variants(WAYS, (way) => way === 'plugin'))(
  '%s relays before any page comes, and its process ends at a close',
  async (way) => {
    const { url, query, drained } = await newDatabase()
    await query("select respcast.publish('room:1', '1')")
    const site = await project(way, onTestFinished).site(undefined, { outbox: url }, SECRET)
    await drained()
    const page = await site.page()
    await query("select respcast.publish('room:1', '2')")
    await expect.poll(() => page.seen).toEqual([2])
    page.client.close()
    expect(await site.stop()).toMatchObject({ code: 0, errors: '' })
  },
)

test('the application sees why it is not relayed', async () => {
  const { url } = await newDatabase()
  const outbox = url.replace(/\w+$/, 'missing')
  const site = await project('attach', onTestFinished).site(undefined, { outbox }, SECRET)
  await expect.poll(site.log).toMatch(/not relayed[^]*missing.* does not exist/)
})

test('a generated secret is rejected, since the next deploy could have another', async () => {
  const { url } = await newDatabase()
  const { code, errors } = await project('attach', onTestFinished).job('', { outbox: url })
  expect(code).toBe(1)
  expect(errors).toContain('RESPCAST_JWT_SECRET is not set. With an outbox')
})

test('a job does not relay', async () => {
  const { url, query } = await newDatabase()
  const upstream = (await untilEnd(startStandalone())).url
  const { site, job } = project('embed', onTestFinished)
  await (await site(undefined, { upstream }, SECRET)).page()
  await query("select respcast.publish('room:1', '1')")
  const program = "await respcast.publish('room:1', 2); await sleep(1000); await respcast.close()"
  expect(await job(program, { upstream, outbox: url }, SECRET)).toMatchObject({ code: 0 })
  expect(
    await query('select keys, (select count(*) from respcast.outbox) from respcast.state'),
  ).toEqual([{ keys: [], count: '1' }])
})
