import { onTestFinished } from 'vitest'
import { ask, type Plain } from '../wire/ask.ts'
import { connectRaw } from '../wire/resp-client.ts'
import { startServer, type TestGateway } from '../server.ts'
import type { Directives } from '../core/settings.ts'
import { waitUntil } from '../topologies/ask-node.ts'

/** Starts a gateway in this process, in front of any topology, and waits until it is ready. It stops when the test ends. */
export async function gatewayOn(
  { url }: { readonly url: string },
  directives: Directives = {},
): Promise<TestGateway> {
  const gateway = await startServer({ directives: { upstream: url, ...directives } })
  onTestFinished(() => gateway.stop())
  await untilReady(gateway)
  return gateway
}

export function untilReady({ adminPort }: TestGateway): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${adminPort}/readyz`)
    const body = await response.text()
    if (!response.ok) throw new Error(body)
    return true
  }
  return waitUntil('the gateway is ready', isReady, 60_000)
}

/** Sends a command (byte strings), and returns its reply. */
export type Caller = (...command: string[]) => Promise<Plain>

/** A RESP2 connection that closes when the test ends. */
export async function callerAt(
  { port }: { readonly port: number },
  token?: string,
): Promise<Caller> {
  const client = await connectRaw(port)
  onTestFinished(() => client.destroy())
  const call: Caller = (...command) => ask(client, ...command)
  const reply = token === undefined ? 'OK' : await call('AUTH', 'jwt', token)
  if (reply !== 'OK') throw new Error(`AUTH failed: ${JSON.stringify(reply)}`)
  return call
}
