import { describe, expect, onTestFinished, test } from 'vitest'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'

describe('a message too large for the upstream', () => {
  test.each(['proto-max-bulk-len', 'client-query-buffer-limit'])(
    'by its %s is an ERR and is logged, until the limit is raised',
    async (limit) => {
      const node = await Node.start({ directives: [`--${limit}`, '1mb'] })
      onTestFinished(() => node.stop())
      const gateway = await GatewayProcess.start({ upstream: `redis://127.0.0.1:${node.port}` })
      onTestFinished(() => gateway.stop())
      const client = await connectRaw(gateway.port)
      onTestFinished(() => client.destroy())
      const large = Buffer.alloc(8_000_000)

      client.command('PUBLISH', 'a', large)
      expect(await client.takeLine()).toMatch(/^-ERR not published/)
      client.command('MULTI')
      client.command('PUBLISH', 'a', 'small')
      client.command('PUBLISH', 'a', large)
      client.command('EXEC')
      while ((await client.takeLine()) !== '*2');
      expect(await client.takeLine()).toMatch(/^-ERR not published/)
      expect(await client.takeLine()).toMatch(/^-ERR not published/)
      expect(gateway.log).toContain(limit)
      expect(gateway.log).not.toContain('upstream connection lost')

      await node.ask('CONFIG', 'SET', limit, '100mb')
      await waitUntil('the message is published', async () => {
        client.command('PUBLISH', 'a', large)
        return (await client.takeLine()) === ':0'
      })
    },
  )
})
