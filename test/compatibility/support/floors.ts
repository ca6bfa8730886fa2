import { askNode, waitUntil } from '../../support/topologies/ask-node.ts'
import type { Server } from './server.ts'

/** By channel, the number of the newest message that is gone. A reader from a lower number has a gap. */
export type Floors = Readonly<Record<string, number>>

/** Its channels are removed a second after their last message. */
export const BRIEF_RULE = 'history brief:* count 10 age 1'

/** Above every number of the scenario. It ends the search if a floor is lost. */
const MAX_FLOOR = 100

/** Reads the epoch and the number of the newest position. */
export async function headOf(server: Server): Promise<[epoch: number, number: number]> {
  return ((await server.run('XPOSITION')) as string).split('-').map(Number) as [number, number]
}

/** Lets channels expire in an empty history, so that only their floors remain. */
export async function playFloors(
  server: Server,
  upstream?: { readonly port: number },
): Promise<Floors> {
  await waitUntil('an epoch has begun', async () => (await headOf(server))[0] > 0)
  const floors: Record<string, number> = { 'brief:unused': 0 }
  for (const [at, channel] of ['brief:read', 'brief:unread', 'brief:last'].entries()) {
    await server.run('PUBLISH', channel, 'expires')
    await waitUntil('the message is recorded', async () => (await headOf(server))[1] > at)
    floors[channel] = at + 1
  }
  await waitUntil('the channels are removed', async () =>
    upstream
      ? (await askNode(upstream, 'HLEN', '{respcast:default:data}:history:index')) === 0
      : /^history_channels:0\b/m.test((await server.run('INFO', 'history')) as string),
  )
  // The floors of channels that were read are stored apart from the others.
  await floorsOf(server, ['brief:read'])
  return floors
}

/** Finds each floor as the lowest number of the current epoch from which a read has no gap. */
export async function floorsOf(server: Server, channels: readonly string[]): Promise<Floors> {
  const [epoch] = await headOf(server)
  const floors: Record<string, number> = {}
  for (const channel of channels) {
    const hasGap = async (number: number): Promise<boolean> => {
      const reply = await server.ask('XREAD', 'STREAMS', channel, `${epoch}-${number}`)
      if (typeof reply !== 'string') return false
      if (reply.startsWith('-GAP ')) return true
      throw new Error(`XREAD: ${reply}`)
    }
    let floor = 0
    while (floor < MAX_FLOOR && (await hasGap(floor))) floor++
    floors[channel] = floor
  }
  return floors
}
