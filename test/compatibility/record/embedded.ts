import { join } from 'node:path'
import {
  embed,
  EMBEDDED_FOLDER,
  embeddedStateOf,
  type EmbeddingLibrary,
  type RecordedEmbedded,
} from '../support/embedded.ts'
import { copyStoredFiles, load, newFolder, writeJson, type Recording } from './recording.ts'

/** Records the folder that an embedded server chooses by itself. */
export async function recordEmbedded(recording: Recording): Promise<void> {
  const library = {
    ...(await load(recording.root, 'dist/server/embed.js')),
    ...(await load(recording.root, 'dist/server/backend.js')),
  } as EmbeddingLibrary
  const [cwd, dir] = [process.cwd(), newFolder(recording)]
  process.chdir(dir)
  const respcast = await embed(library).finally(() => process.chdir(cwd))
  for (const text of ['first', 'second', 'Café']) {
    await respcast.publish('room:7', { text })
    await respcast.recheck('rechecked')
    await respcast.signOut('signed-out')
    await respcast.removeMember('room:7', 'removed')
  }
  await respcast.ban('banned', { reason: 'spam' })
  await respcast.mute('room:7', 'unmuted')
  await respcast.unmute('room:7', 'unmuted')
  const state = await embeddedStateOf(respcast)
  await respcast.close()

  const target = join(recording.target, 'embedded')
  copyStoredFiles(join(dir, EMBEDDED_FOLDER), join(target, 'dir'))
  writeJson(join(target, 'expected.json'), {
    savedAtMs: Date.now(),
    state,
  } satisfies RecordedEmbedded)
}
