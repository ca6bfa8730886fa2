import { afterAll, beforeAll } from 'vitest'
import { GuardBed } from '../integration/guards/bed.ts'
import { testGuards } from '../integration/guards/matrix.suite.ts'
import { connectRaw } from '../support/wire/resp-client.ts'
import { Node } from '../support/topologies/node.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'

const bed = new GuardBed()

const stops: (() => unknown)[] = []

afterAll(async () => {
  for (const stop of stops.toReversed()) await stop()
})

beforeAll(async () => {
  const node = await Node.start()
  stops.push(() => node.stop())
  const link = await TcpProxy.start(node.port)
  const monitor = await connectRaw(node.port)
  stops.push(
    () => link.stop(),
    () => monitor.destroy(),
  )
  await bed.start({
    directives: { upstream: `redis://127.0.0.1:${link.port}` },
    hold: () => {
      link.hold('down')
      return () => link.release()
    },
    commands: async () => {
      const end = bed.newName()
      await node.ask('ECHO', end)
      let text = ''
      while (!text.includes(end))
        text += (await monitor.take(1)).toString('latin1') + monitor.takeAll()
      return text
    },
  })
  stops.push(() => bed.stop())
  await monitor.assertReply(['MONITOR'], '+OK\r\n')
})

testGuards(bed, true)
