import { beforeAll } from 'vitest'
import { startGateway } from '../../integration/answers/bed.ts'
import { testProcesses } from '../../integration/answers/processes.suite.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

const gateways = []

beforeAll(async () => {
  const upstream = await startStandalone()
  gateways.push(await startGateway(upstream.url), await startGateway(upstream.url))
  return async () => {
    for (const each of [...gateways, upstream]) await each.stop()
  }
})

testProcesses(gateways)
