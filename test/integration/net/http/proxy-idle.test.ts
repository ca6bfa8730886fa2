import { expect, test } from 'vitest'
import { opener } from '../../../support/wire/opened.ts'
import { connectRaw, type RawClient } from '../../../support/wire/resp-client.ts'
import type { Directives } from '../../../support/core/settings.ts'
import { socketSilence } from '../../../support/network/socket-silence.ts'

const open = opener()

const PROXIED = { 'trusted-proxies': '127.0.0.1', 'ws-allowed-origins': 'https://app.test' }

async function connect(directives: Directives): Promise<RawClient> {
  const wire = await connectRaw((await open.server({ directives })).httpPort)
  open.onEnd(() => wire.destroy())
  return wire
}

function request(wire: RawClient): Promise<string> {
  wire.send('GET /nowhere HTTP/1.1\r\nHost: a\r\n\r\n')
  return wire.takeUntil('{"error":"not found"}')
}

test(
  "A trusted proxy's idle connection lasts for its own timeout",
  { timeout: 30_000 },
  async () => {
    const silence = socketSilence()
    const proxy = await connect(PROXIED)
    const hasty = await connect({ ...PROXIED, 'http-proxy-idle-timeout': '1' })
    const other = await connect({ ...PROXIED, 'trusted-proxies': '192.0.2.1' })
    expect(await request(proxy)).toMatch(/keep-alive: timeout=75\r/i)
    expect(await request(hasty)).toMatch(/keep-alive: timeout=1\r/i)
    expect(await request(other)).toMatch(/keep-alive: timeout=5\r/i)
    silence.pass(6_500)
    await Promise.all([hasty.closed, other.closed])
    expect(await request(proxy)).toMatch(/^HTTP\/1.1 404/)
  },
)
