import { describe, expect, test } from 'vitest'
import { historyOf, presenceOf, type KeptMessage } from '../../compatibility/support/channels.ts'
import { floorsOf } from '../../compatibility/support/floors.ts'
import {
  isInGate,
  oldDisk,
  oldUpstream,
  recordedGateways,
} from '../../compatibility/support/recorded-gateway.ts'
import type { Server } from '../../compatibility/support/server.ts'
import { mint } from '../../compatibility/support/state.ts'
import { serverForTest } from '../../compatibility/support/test-servers.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { variants } from '../../support/variants.ts'

/** The `age` of the recorded rules, and their `presence-grace`. */
const DAY_MS = 86_400_000

const INDEX = '{respcast:default:data}:history:index'
const EXPIRY = '{respcast:default:data}:history:expiry'

/** Releases up to 0.4.0 leave this channel, whose rule keeps nothing, in the index with no expiry. */
const ORPHANS = Object.fromEntries(
  ['de5db20', '975b915', 'c8db7b7', '47f8fe2'].map((release) => [release, ['cursor:1']]),
)

const epochOf = (position: string): number => Number(position.split('-')[0])
const numberOf = (position: string): number => Number(position.split('-')[1])

async function logIn({ port }: Server, sub: string, info?: unknown): Promise<LineConnection> {
  const respcast = { channels: ['*'], presence: ['*'], info }
  return LineConnection.open(port, await mint({ claims: { sub, respcast } }))
}

/** The words of the push that replays a message. */
function pushOf(channel: string, [position, [, payload, , sender]]: KeptMessage): string[] {
  return ['xmessage', channel, payload, position, ...(sender === undefined ? [] : [sender])]
}

const gateways = recordedGateways().flatMap(({ channels, ...rest }) =>
  channels ? [{ ...rest, channels }] : [],
)

describe.each(variants(gateways, isInGate))(
  'history and presence of $release, with $variant entries',
  (recorded) => {
    const { history, presence, position } = recorded.channels
    const [channels, rooms] = [Object.keys(history), Object.keys(presence)]
    const chat = history['chat:1'] ?? []

    /** Starts a gateway. No recorder stayed connected, so it begins a new epoch. */
    async function open(stoppedForMs?: number) {
      const upstream = await oldUpstream(recorded, stoppedForMs)
      const gateway = await serverForTest({ dir: oldDisk(recorded), upstreamPort: upstream.port })
      const epoch = async (): Promise<number> => epochOf((await gateway.run('XPOSITION')) as string)
      await expect.poll(epoch).toBeGreaterThan(epochOf(position))
      return { upstream, gateway }
    }

    test('reads and replays every kept message, with its position and sender', async () => {
      const { gateway } = await open()
      expect(await historyOf(gateway, channels)).toEqual(history)
      for (const [channel, kept] of Object.entries(history)) {
        expect(await gateway.run('XREVRANGE', channel, '+', '-')).toEqual(kept.toReversed())
        const follower = await logIn(gateway, 'reader')
        await follower.follow(channel, '0')
        expect(follower.pushes('xmessage', 'xgap')).toEqual(
          kept.map((each) => pushOf(channel, each)),
        )
      }
    })

    test('reports a gap to a client that resumes, and continues the numbers', async () => {
      const { gateway } = await open()
      const [first = ''] = chat[0] ?? []
      expect(await gateway.run('XRANGE', 'chat:1', `(${first}`, '+')).toEqual(chat.slice(1))
      const follower = await logIn(gateway, 'ann')
      await follower.follow('chat:1', first)
      await follower.ask('PUBLISH', 'chat:1', 'new')
      await expect.poll(() => follower.events).toEqual(['gap', 'new'])
      expect(numberOf(follower.position)).toBe(numberOf(position) + 1)
      expect(await historyOf(gateway, ['chat:1'])).toEqual({
        'chat:1': [...chat, [follower.position, ['payload', 'new', 'sender', 'jwt:ann']]],
      })
    })

    // The exact floors last for one epoch.
    test.each(recorded.channels.floors ? [recorded.channels.floors] : [])(
      "has a floor for each expired channel, between its own and its rule's",
      async (floors) => {
        const { gateway } = await open()
        const found = await floorsOf(gateway, Object.keys(floors))
        for (const [channel, floor] of Object.entries(floors)) {
          expect(found[channel], channel).toBeGreaterThanOrEqual(floor)
          expect(found[channel], channel).toBeLessThanOrEqual(Math.max(...Object.values(floors)))
        }
      },
    )

    test.each(ORPHANS[recorded.release] ?? [])(
      'sweeps the orphan %s, and no channel that has messages',
      async (orphan) => {
        const upstream = await oldUpstream(recorded)
        expect(await askNode(upstream, 'HEXISTS', INDEX, orphan)).toBe(1)
        expect(await askNode(upstream, 'ZSCORE', EXPIRY, orphan)).toBeNull()
        const gateway = await serverForTest({ dir: oldDisk(recorded), upstreamPort: upstream.port })
        await expect.poll(() => askNode(upstream, 'HEXISTS', INDEX, orphan)).toBe(0)
        expect(await historyOf(gateway, channels)).toEqual(history)
      },
    )

    test('applies the count limit and XTRIM to the kept messages', async () => {
      const { gateway, upstream } = await open()
      await askNode(upstream, 'PUBLISH', 'blob:full', 'new')
      await expect
        .poll(() => gateway.run('XPOSITION'))
        .toMatch(new RegExp(`-${numberOf(position) + 1}$`))
      expect(await historyOf(gateway, ['blob:full'])).toEqual({
        'blob:full': [
          ...(history['blob:full'] ?? []).slice(1),
          [expect.any(String), ['payload', 'new']],
        ],
      })
      expect(await gateway.run('XTRIM', 'chat:1', 'MAXLEN', '0')).toBe(chat.length)
      expect(await gateway.run('XRANGE', 'chat:1', '-', '+')).toEqual([])
    })

    test('lists every member within the grace period, with its info and state', async () => {
      const { gateway } = await open()
      expect(await presenceOf(gateway, rooms)).toEqual(presence)
      const counts = Object.values(presence).map((members) => Object.keys(members).length)
      expect(await gateway.run('PRESENCE', 'COUNT', ...rooms)).toEqual(counts)
      const watcher = await logIn(gateway, 'watcher')
      for (const room of rooms) {
        await watcher.ask('PRESENCE', 'WATCH', room)
        await expect.poll(() => watcher.view(room).members).toEqual(presence[room])
      }
    })

    test('keeps the state of a member that returns', async () => {
      const { gateway } = await open()
      await (await logIn(gateway, 'ann', 'renamed')).follow('chat:1')
      await expect
        .poll(() => presenceOf(gateway, ['chat:1']))
        .toEqual({ 'chat:1': { ...presence['chat:1'], 'jwt:ann': ['"renamed"', 'typing'] } })
    })

    test('removes the messages and members once they have expired', async () => {
      const { gateway, upstream } = await open(2 * DAY_MS)
      expect(Object.values(await historyOf(gateway, channels)).flat()).toEqual([])
      await expect
        .poll(() => gateway.run('PRESENCE', 'COUNT', ...rooms))
        .toEqual(rooms.map(() => 0))
      for (const keys of ['*:history:l:*', '*:presence:[rh]:*']) {
        await expect.poll(() => askNode(upstream, 'KEYS', keys)).toEqual([])
      }
    })
  },
)
