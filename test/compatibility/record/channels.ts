import { ask, shownPlain } from '../../support/wire/ask.ts'
import type { RawClient } from '../../support/wire/resp-client.ts'
import { askNode, waitUntil } from '../../support/topologies/ask-node.ts'
import { historyOf, presenceOf, type RecordedChannels } from '../support/channels.ts'
import { headOf } from '../support/floors.ts'
import type { Server } from '../support/server.ts'
import { mint } from '../support/state.ts'

const EVERY_BYTE = String.fromCharCode(...Array.from({ length: 256 }, (_, byte) => byte))
const BINARY_NAME = 'chat:caf\xc3\xa9 \xff'

/** Messages of token sessions: subject, channel and payload. */
const MESSAGES = [
  ['ann', 'chat:1', 'hello'],
  ['bob', 'chat:1', EVERY_BYTE],
  ['ann', 'chat:2', '{"text":"caf\xc3\xa9"}'],
  ['bob', 'chat:1', ''],
  ['ann', 'chat:1', '1 2 3 4 looks like the header of an entry'],
  ['ann', BINARY_NAME, 'a binary channel name'],
  ['ann', 'chat:trimmed', 'erased'],
  ...['1', '2', '3'].map((price) => ['bob', 'ticker:ACME', price] as const),
  ...['1', '2', '3', '4', '5'].map((part) => ['ann', 'blob:full', `\x00\xff${part}`] as const),
  ['ann', 'blob:oversized', 'x'.repeat(2000)],
  ['ann', 'blob:oversized', 'small'],
  ['bob', 'cursor:1', 'never kept'],
] as const

interface Member {
  readonly sub: string
  readonly room: string
  readonly info?: unknown
  readonly state?: string
}

/** Ann is in `chat:1` at both gateways. */
const MEMBERS: readonly Member[] = [
  { sub: 'ann', room: 'chat:1', info: { name: 'Ann', city: 'Zürich' }, state: 'typing' },
  { sub: 'ann', room: 'chat:1', info: { name: 'Ann', city: 'Zürich' } },
  { sub: 'bob', room: 'chat:1', info: 'Bob' },
  { sub: 'cy', room: 'chat:1', state: EVERY_BYTE },
  { sub: 'dee', room: 'chat:1' },
  { sub: 'bob', room: BINARY_NAME, info: 'Bob', state: '' },
  { sub: 'ann', room: 'online:ann', info: [1, null] },
]

/** Fills history and presence, at each of the gateways in turn. @returns What they report afterwards. */
export async function playChannels(
  servers: readonly Server[],
  upstream: { readonly port: number },
): Promise<Omit<RecordedChannels, 'dumpedAtMs'>> {
  let turn = 0
  const next = (): Server => servers[turn++ % servers.length] as Server
  const position = async (): Promise<string> => (await next().run('XPOSITION')) as string
  await waitUntil('an epoch has begun', async () => /^[1-9]/.test(await position()))
  let [, count] = await headOf(next())
  /** Recording is asynchronous. */
  const recorded = (): Promise<void> => {
    const end = `-${++count}`
    return waitUntil('the message is recorded', async () => (await position()).endsWith(end))
  }

  for (const [at, [sub, channel, payload]] of MESSAGES.entries()) {
    await send(
      await logIn(servers[at % servers.length] as Server, sub),
      'PUBLISH',
      channel,
      payload,
    )
    await recorded()
  }
  await next().run('XTRIM', 'chat:trimmed', 'MAXLEN', '0')
  await next().run('PUBLISH', 'chat:1', 'deleted')
  await recorded()
  await next().run('XDEL', 'chat:1', await position())
  await next().run('PUBLISH', 'chat:1', 'from a password user')
  await recorded()
  await askNode(upstream, 'PUBLISH', 'chat:1', 'from a backend')
  await recorded()

  for (const { sub, room, info, state } of MEMBERS) {
    const server = next()
    await send(await logIn(server, sub, info), 'SUBSCRIBE', room)
    if (state !== undefined)
      await send(await logIn(server, sub, info), 'PRESENCE', 'SET', room, state)
  }
  const rooms = [...new Set(MEMBERS.map(({ room }) => room))]
  // A read at a gateway follows the writes of that gateway.
  for (const server of servers) await presenceOf(server, rooms)
  return {
    position: await position(),
    history: await historyOf(next(), [...new Set(MESSAGES.map(([, channel]) => channel))]),
    presence: await presenceOf(next(), rooms),
  }
}

async function logIn(server: Server, sub: string, info?: unknown): Promise<RawClient> {
  const client = await server.connect()
  const respcast = { channels: ['*'], presence: ['*'], info }
  await send(client, 'AUTH', 'jwt', await mint({ claims: { sub, respcast } }))
  return client
}

async function send(client: RawClient, ...command: string[]): Promise<void> {
  const reply = shownPlain(await ask(client, ...command))
  if (reply.startsWith('-')) throw new Error(`${command[0]}: ${reply}`)
}
