import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import type { attach } from '../../../server/index.ts'
import type { defineChannels } from '../../../server/backend/index.ts'

/** The state of an embedded server, below its working folder. */
export const EMBEDDED_FOLDER = '.respcast/embedded'

/** `embedded/expected.json`: what the release reported before it stopped. */
export interface RecordedEmbedded {
  readonly savedAtMs: number
  readonly state: object
  /** Absent if the release does not store its generated secret. */
  readonly secret?: RecordedSecret | undefined
}

/** The file of a generated secret, and a token for `room:7` that the release signed with it. */
export interface RecordedSecret {
  /** Its name after {@link secretPrefixOf}. */
  readonly suffix: string
  readonly content: string
  readonly token: string
}

/** The start of a generated secret's file name. It depends on the folder, so a test renames the file as if the release had run there. */
export function secretPrefixOf(stateFolder: string): string {
  const tokenLog = join(realpathSync(stateFolder), 'token.log')
  return `.jwt-secret-${createHash('sha256').update(tokenLog).digest('hex').slice(0, 8)}-`
}

/** The exports of any release that embed a server. */
export interface EmbeddingLibrary {
  readonly attach: typeof attach
  readonly defineChannels: typeof defineChannels
}

/** Embeds a server in the working folder, with declared channels and no directives. */
export async function embed(library: EmbeddingLibrary) {
  const channels = library.defineChannels({ 'room:{id}': { history: true } })
  const server = createServer().unref()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return library.attach(server, { channels, signals: false })
}

/** Reads what an embedded server has stored. Epochs are left out, because a copied folder opens under a new one. */
export async function embeddedStateOf(
  respcast: Awaited<ReturnType<typeof embed>>,
): Promise<object> {
  const { messages } = await respcast.history('room:7')
  return {
    messages: messages.map((message) => ({ ...message, position: message.position.split('-')[1] })),
    revocations: (await respcast.revocations()).revocations,
    audit: (await respcast.audit()).entries,
    moderation: (await respcast.audit({ moderation: true })).entries,
  }
}
