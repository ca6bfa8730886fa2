import { setTimeout as wait } from 'node:timers/promises'
import { askNode, waitUntil } from '../../support/topologies/ask-node.ts'
import type { GatewayProcess } from '../../support/topologies/gateway.ts'
import { accessTo, deliveryOf, publishAt, type Cast } from './actors.ts'
import { Connection } from './connection.ts'
import { dataNode, ROOMS, VAULT } from './stage.ts'
import { now, type Publish, type Revocation } from './trace.ts'

/** 8 MB: twice the most that Linux buffers by default for a socket whose peer does not read. */
const VAULT_MESSAGES = 128
const VAULT_TEXT = 'v'.repeat(65_536)

const RETRY_MS = 100

/** A token session that is about to lose its access. */
interface Victim {
  readonly gateway: GatewayProcess
  readonly connection: Connection
  readonly record: Revocation
  readonly channel: string
}

async function replay({ stage, trace, dice }: Cast, channel: string): Promise<Victim> {
  const gateway = dice.pick(stage.gateways)
  const user = `victim${trace.revocations.length}`
  const record: Revocation = { user, deliveries: [], repliedMs: Infinity }
  trace.revocations.push(record)
  const access = await accessTo(gateway, dice.pick(['websocket', 'tcp']), user)
  const connection = await Connection.open(access)
  const follow = (): void => connection.send('XSUBSCRIBE', 'STREAMS', channel, '0')
  connection.onPush = (words) => {
    if (words[0] === 'error' && words[1]?.startsWith('TRYAGAIN')) setTimeout(follow, RETRY_MS)
    if (words[0] !== 'xmessage') return
    const count = record.deliveries.push(deliveryOf(words))
    if (channel === VAULT && count === 1) connection.wire.pause()
  }
  follow()
  return { gateway, connection, record, channel }
}

/** Revokes the subject or its channel at the victim's gateway, where the reply is the guarantee. */
async function revoke({ dice }: Cast, { gateway, record, channel }: Victim): Promise<void> {
  const target = dice.oneIn(2)
    ? ['SUB', record.user]
    : ['CHANNEL', channel, 'FOR', 'SUB', record.user, 'TTL', '600']
  try {
    await askNode(gateway, 'TOKEN', 'REVOKE', ...target)
  } catch (error) {
    // It is in effect at this gateway, although one that was killed has not confirmed it.
    if (!String(error).includes('NOREPLICAS durable')) throw error
  }
  record.repliedMs = now()
}

/**
 * Races a revocation against the replay of a room. A fault may defeat either, which the trace shows.
 *
 * @returns The session, which the caller closes once later messages have been delivered to others.
 */
export async function raceRevocation(cast: Cast): Promise<Connection | undefined> {
  const victim = await replay(cast, cast.dice.pick(ROOMS)).catch(() => undefined)
  if (victim === undefined) return undefined
  await wait(cast.dice.below(10))
  await revoke(cast, victim).catch(() => victim.connection.close())
  return victim.connection
}

/** Revokes a session whose replay is stalled, because it has stopped reading, and then lets it read on. */
export async function revokeStalledReplay(cast: Cast): Promise<void> {
  const { stage, trace } = cast
  const node = await dataNode(stage)
  const store = (text: string): Promise<Publish> => publishAt(node, trace, VAULT, text)
  for (let count = 1; count < VAULT_MESSAGES; count++) await store(VAULT_TEXT)
  const last = await store(VAULT_TEXT)
  const victim = await replay(cast, VAULT)
  const { connection, record } = victim
  try {
    await waitUntil('the start of the replay', () => record.deliveries.length > 0)
    await revoke(cast, victim)
    record.unreached = last
    await store('after the revocation')
    connection.wire.resume()
    // The second reply follows whatever the gateway replays once the socket has drained.
    for (let count = -1; count !== record.deliveries.length;) {
      count = record.deliveries.length
      await connection.ask('PING')
      await connection.ask('PING')
    }
  } finally {
    connection.close()
  }
  await askNode(victim.gateway, 'XTRIM', VAULT, 'MAXLEN', '0')
}
