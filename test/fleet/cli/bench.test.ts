import { expect, onTestFinished, test } from 'vitest'
import { benchFolder } from '../../support/programs/bench-command.ts'
import { callerAt, gatewayOn } from '../../support/upstream/gateway-on.ts'
import { commandHere } from '../../support/process.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

test('bench publishes to the upstream, follows at two gateways, and leaves no history', async () => {
  const upstream = await startStandalone()
  onTestFinished(() => upstream.stop())
  // Neither gateway can take all the clients.
  const directives = { history: 'bench:*', 'ws-max-connections-per-ip': '10' }
  const [one, two] = [await gatewayOn(upstream, directives), await gatewayOn(upstream, directives)]
  const { output } = await commandHere(
    [
      'bench',
      `${one.url},${two.wsUrl}`,
      '--publish-to=upstream',
      '--clients=20',
      '--duration=1',
      '--json',
    ],
    benchFolder(one, `upstream ${upstream.url}`),
  )
  expect(JSON.parse(output)).toMatchObject({
    ok: true,
    load: { mode: 'follow' },
    deliveries: { received: 200 },
  })
  expect(await (await callerAt(two))('XSCAN', '0')).toEqual(['0', [], 0])
})
