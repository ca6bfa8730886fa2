import { encodeEntry, encodeMessage, unsignedRow } from '../../../server/fleet/control/codec.ts'
import type { ControlEntry } from '../../../server/fleet/control/entry.ts'
import { UNSIGNED } from '../../../server/fleet/control/signature.ts'
import type { Dice } from '../../support/model/dice.ts'
import { textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import type { Node } from '../../support/topologies/node.ts'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { KEYS } from './keys.ts'

const FORGED_MAC = 'f'.repeat(64)
const ALL = 'on nopass ~* &* +@all'

/** Versions are timestamps. A forgery with an older version would change nothing, even at a gateway that accepts it. */
const FORGED_VERSION = Date.now() + 86_400_000

const FORMS = ['message', 'truncated', 'noise', 'replay', 'row', 'broken-row', 'register'] as const

/** Every combination of form, signature and goal. Few of them show a missing check, so a random sample can miss it. */
export const FORGERIES = FORMS.flatMap((form) =>
  [UNSIGNED, FORGED_MAC].flatMap((mac) =>
    (['lift', 'grant'] as const).map((goal) => ({ form, mac, goal })),
  ),
)

type Forgery = (typeof FORGERIES)[number]

function hex(dice: Dice): string {
  return Array.from({ length: 16 }, () => dice.below(16).toString(16)).join('')
}

function entryOf(dice: Dice, uuid: string, key: string, value: string | undefined): ControlEntry {
  const registers = [{ key, version: FORGED_VERSION, uuid, value }]
  const origin = { node: hex(dice), user: 'default', address: '127.0.0.1:1' }
  return { uuid, origin, atMs: Date.now(), registers }
}

/** The id of the last entry. After a flush, it waits until a gateway has restored the namespace. */
async function lastId(node: Node): Promise<string> {
  let last: RespValue = null
  await waitUntil('the namespace exists', async () => {
    last = await node.ask('HGET', KEYS.state, 'last')
    return last !== null
  })
  return textOf(last) || '-'
}

/** Publishes an entry again, as if it came after the last one. */
export async function replay(node: Node, isCluster: boolean, payload: string): Promise<void> {
  const last = await lastId(node)
  const [, , mac, ...body] = payload.split(' ')
  const again = [last, `${Date.now()}-0`, mac, ...body].join(' ')
  await node.ask(isCluster ? 'SPUBLISH' : 'PUBLISH', KEYS.entries, again)
}

/**
 * Does once what somebody may do who can write to the upstream, and has no key of gateways: entries that are unsigned, forged, taken
 * from the log or cut off, on the channel, in the log and in the state.
 *
 * @param seen Entries that were published.
 */
export async function forge(
  node: Node,
  isCluster: boolean,
  dice: Dice,
  seen: readonly string[],
  { form, mac, goal }: Forgery,
): Promise<void> {
  const publish = (payload: string): Promise<RespValue> =>
    node.ask(isCluster ? 'SPUBLISH' : 'PUBLISH', KEYS.entries, payload)
  const last = await lastId(node)
  const fields = (await node.ask('HKEYS', KEYS.state)) as readonly RespValue[]
  const registers = fields.map(textOf).filter((key) => key.startsWith('r:'))
  const lifted = registers.length > 0 ? dice.pick(registers) : 'r:1099511627777'
  const uuid = hex(dice)
  const [key, value] = goal === 'lift' ? [lifted, undefined] : ['u:role:r1', ALL]
  const body = encodeEntry(entryOf(dice, uuid, key, value))
  const row = unsignedRow(`${Date.now()}-${dice.below(9)}`, last, body)
  switch (form) {
    case 'message':
      await publish(encodeMessage({ ...row, mac }))
      break
    case 'truncated': {
      const message = encodeMessage({ ...row, mac })
      await publish(message.slice(0, dice.below(message.length)))
      break
    }
    case 'noise':
      await publish(dice.bytes(200))
      break
    case 'replay': {
      // The signature is over the body: the place of an entry can be another.
      if (seen.length === 0) break
      const parts = dice.pick(seen).split(' ')
      if (dice.oneIn(2)) parts.splice(0, 2, last, row.id)
      await publish(parts.join(' '))
      break
    }
    case 'row':
      await node.ask(
        'XADD',
        KEYS.log,
        '*',
        'uuid',
        uuid,
        'previous',
        last,
        'mac',
        mac,
        'body',
        body,
      )
      break
    case 'broken-row':
      await node.ask('XADD', KEYS.log, '*', 'some', 'thing')
      break
    case 'register': {
      const line = `${FORGED_VERSION} ${uuid} ${row.id} ${mac} ${JSON.stringify(value ?? null)}`
      await node.ask('HSET', KEYS.state, key, line)
    }
  }
}
