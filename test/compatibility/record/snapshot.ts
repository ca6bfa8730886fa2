import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { createDataDirectory } from '../support/data-directory.ts'
import { playFloors } from '../support/floors.ts'
import { startProcess } from '../support/server.ts'
import {
  chatsAt,
  commandAuditOf,
  type AnswersLibrary,
  type RecordedSnapshot,
} from '../support/snapshot.ts'
import { playChannels } from './channels.ts'
import { playPublishIds } from './publish-ids.ts'
import { copyStoredFiles, load, newFolder, writeJson, type Recording } from './recording.ts'

/** Records a standalone server with `history-save`: its messages, publish ids, chat logs and audited commands. */
export async function recordSnapshot(recording: Recording): Promise<void> {
  const { root } = recording
  const dir = newFolder(recording)
  createDataDirectory(dir, { hasHistory: true, expires: true })
  appendFileSync(
    join(dir, 'respcast.conf'),
    'history answer:* count 20000 age 86400\nhistory-save yes\n',
  )
  const server = await startProcess(root, { dir })
  // The backends of these scenarios connect without a password, as they do to an upstream.
  await server.run('ACL', 'SETUSER', 'default', 'on', 'nopass', '&*', '+@pubsub')
  const floors = await playFloors(server)
  const { history } = await playChannels([server], server)
  const publishes = await playPublishIds([server], server)
  await server.run('ACL', 'SETUSER', 'publisher', 'on', '>redacted', '&caf\xc3\xa9')
  await server.ask('CONFIG', 'SET', 'maxclients', 'invalid')

  const library = {
    ...(await load(root, 'dist/server/backend.js')),
    ...(await load(root, 'dist/answers/answers.js')),
  } as AnswersLibrary
  const database = {}
  const chats = chatsAt(library, server, database)
  const states: RecordedSnapshot['chats'] = {}
  for (const id of ['finished', 'failed', 'cancelled']) {
    await chats.ask(id)
    if (id === 'cancelled') await chats.cancel(id)
    await chats.drain()
    states[id] = await chats.find(id)
  }
  const { channel: answerChannel } = await chats.ask('finished')
  const commands = await commandAuditOf(server)
  await server.stop()

  const target = join(recording.target, 'snapshot')
  copyStoredFiles(dir, join(target, 'dir'))
  writeJson(join(target, 'expected.json'), {
    savedAtMs: Date.now(),
    history,
    floors,
    publishes,
    commands,
    database,
    chats: states,
    answerChannel,
  } satisfies RecordedSnapshot)
}
