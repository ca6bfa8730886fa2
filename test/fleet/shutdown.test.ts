import { readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, onTestFinished, test } from 'vitest'
import { closesAfterTheApplication } from '../integration/shutdown.suite.ts'
import { opener } from '../support/wire/opened.ts'
import { startStandalone } from '../support/topologies/standalone.ts'
import { WorkerGroup } from '../support/programs/worker-group.ts'

const open = opener()

async function upstreamUrl(): Promise<string> {
  const upstream = await startStandalone()
  onTestFinished(() => upstream.stop())
  return upstream.url
}

describe('the plugin with an upstream', () => {
  closesAfterTheApplication(async () => ({ upstream: await upstreamUrl() }))
})

test('a gateway drains at a signal only while another one serves', async () => {
  const directives = { upstream: await upstreamUrl() }
  const { drain } = (await open.server({ directives })).core
  await expect.poll(() => drain.isWanted()).toBe(false)
  const other = await open.server({ directives })
  await expect.poll(() => drain.isWanted(true)).toBe(true)
  other.core.drain.begin()
  await expect.poll(() => drain.isWanted()).toBe(false)
})

test('the workers of a sole server do not drain to each other', async () => {
  const group = await WorkerGroup.create(await upstreamUrl())
  const path = group.path('respcast.conf')
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll(/^drain-.*$/gm, ''))
  await group.start()
  expect([await group.stop(), group.logged('drained')]).toEqual([0, []])
})
