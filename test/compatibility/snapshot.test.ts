import { beforeEach, describe, expect, test, vi } from 'vitest'
import { createBackend } from '../../server/backend/index.ts'
import { answerRoutes } from '../../server/backend/answers/index.ts'
import { historyOf } from './support/channels.ts'
import { floorsOf } from './support/floors.ts'
import { publishOnce } from './support/publish-ids.ts'
import { readFixture, releases } from './support/releases.ts'
import { chatsAt, commandAuditOf, type RecordedSnapshot } from './support/snapshot.ts'
import { recordedDirectory, serverForTest } from './support/test-servers.ts'

/** A copied directory opens under a new epoch. */
const withoutEpochs = (history: RecordedSnapshot['history']) =>
  Object.entries(history).map(([channel, messages]) => [
    channel,
    messages.map(([position, fields]) => [position.split('-')[1], fields]),
  ])

describe.each(releases().filter(({ hasApi }) => hasApi))('a snapshot of $name', ({ name }) => {
  const expected = readFixture(name, 'snapshot', 'expected.json') as RecordedSnapshot

  beforeEach(() => {
    // The downtime counts toward the age of messages and ids.
    vi.setSystemTime(expected.savedAtMs)
    return () => vi.useRealTimers()
  })

  describe.each(['as recorded', 'saved again'])('%s', (form) => {
    async function open() {
      const dir = recordedDirectory(name, 'snapshot')
      if (form === 'saved again') await (await serverForTest({ dir })).stop()
      return serverForTest({ dir })
    }

    test('has every kept message', async () => {
      const history = await historyOf(await open(), Object.keys(expected.history))
      expect(withoutEpochs(history)).toEqual(withoutEpochs(expected.history))
    })

    test.each(expected.floors ? [expected.floors] : [])(
      'has the floor of each expired channel',
      async (floors) => {
        expect(await floorsOf(await open(), Object.keys(floors))).toEqual(floors)
      },
    )

    // The channel has no subscriber, so only a remembered reply counts one.
    test('answers each publish id with its first reply', async () => {
      const server = await open()
      for (const publish of expected.publishes)
        expect(await publishOnce(server, publish)).toEqual(publish.reply)
    })

    test("has each chat's ending, and does not answer a question twice", async () => {
      const database = structuredClone(expected.database)
      const chats = chatsAt({ createBackend, answerRoutes }, await open(), database)
      for (const [id, state] of Object.entries(expected.chats))
        expect(await chats.find(id)).toMatchObject({ ...state, state: id })
      expect(await chats.ask('finished')).toMatchObject({ channel: expected.answerChannel })
      expect(database).toEqual(expected.database)
    })

    test('lies beside audit logs of commands that open and grow', async () => {
      const server = await open()
      await server.run('ACL', 'DELUSER', 'publisher')
      await expect
        .poll(() => commandAuditOf(server))
        .toMatchObject([{ command: 'acl|deluser' }, ...expected.commands])
    })
  })
})
