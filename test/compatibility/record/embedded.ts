import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  embed,
  EMBEDDED_FOLDER,
  embeddedStateOf,
  secretPrefixOf,
  type EmbeddingLibrary,
  type RecordedEmbedded,
  type RecordedSecret,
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
    await respcast.recheckChannel('room:8')
  }
  await respcast.ban('banned', { reason: 'spam' })
  await respcast.mute('room:7', 'unmuted')
  await respcast.unmute('room:7', 'unmuted')
  const token = await respcast.token('ann', { channels: ['room:7'] })
  const secret = { ...secretFileIn(join(dir, EMBEDDED_FOLDER)), token }
  const state = await embeddedStateOf(respcast)
  await respcast.close()

  const target = join(recording.target, 'embedded')
  copyStoredFiles(join(dir, EMBEDDED_FOLDER), join(target, 'dir'))
  writeJson(join(target, 'expected.json'), {
    savedAtMs: Date.now(),
    state,
    secret,
  } satisfies RecordedEmbedded)
}

function secretFileIn(folder: string): Omit<RecordedSecret, 'token'> {
  const prefix = secretPrefixOf(folder)
  const name = readdirSync(folder).find((each) => each.startsWith(prefix))
  if (name === undefined) throw new Error(`the release stored no secret in ${prefix}*`)
  return { suffix: name.slice(prefix.length), content: readFileSync(join(folder, name), 'utf8') }
}
