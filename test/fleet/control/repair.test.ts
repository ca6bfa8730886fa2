import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { KEYS } from '../../chaos/control/keys.ts'
import { KEY, upstreamState } from '../../chaos/control/namespace.ts'
import { opener } from '../../support/wire/opened.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { Node } from '../../support/topologies/node.ts'

const open = opener()

test('A register that is overwritten without the key is restored for gateways that start later', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'respcast-repair-'))
  open.onEnd(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'key'), KEY, { mode: 0o600 })
  const node = await Node.start()
  open.onEnd(() => node.stop())
  const gateway = await GatewayProcess.start({
    upstream: `redis://${node.host}:${node.port}`,
    directives: ['--upstream-control-key-file', join(dir, 'key')],
  })
  open.onEnd(() => gateway.stop())
  await askNode(gateway, 'ACL', 'SETUSER', 'role:r', '&news')
  await node.ask('HSET', KEYS.state, 'u:role:r', `9 ${'a'.repeat(16)} 1-1 ${'f'.repeat(64)} null`)
  await expect
    .poll(async () => (await upstreamState(node, true, [])).users, { timeout: 20_000 })
    .toContain('user role:r off resetchannels &news -@all')
})
