import { once } from 'node:events'
import type { UIMessage } from 'ai'
import type { createBackend } from '../../../server/backend/index.ts'
import type { answerRoutes } from '../../../server/backend/answers/index.ts'
import type { PlainMap } from '../../support/wire/ask.ts'
import type { RecordedChannels } from './channels.ts'
import type { RecordedPublish } from './publish-ids.ts'
import { ADMIN, type Server } from './server.ts'

/** `snapshot/expected.json`: what the release reported before it stopped. */
export interface RecordedSnapshot extends Pick<RecordedChannels, 'history' | 'floors'> {
  readonly savedAtMs: number
  readonly publishes: readonly RecordedPublish[]
  readonly commands: readonly PlainMap[]
  /** The messages that the application has stored, by the chat's key. */
  readonly database: Record<string, UIMessage[]>
  /** The response to a resume, by the chat's id. */
  readonly chats: Record<string, object>
  /** The stream of the finished chat. */
  readonly answerChannel: string
}

/** The exports of any release that serve a chat. */
export interface AnswersLibrary {
  readonly createBackend: typeof createBackend
  readonly answerRoutes: typeof answerRoutes
}

/** Reads the audit records of administrative commands and deletions, newest first. */
export async function commandAuditOf(server: Server): Promise<readonly PlainMap[]> {
  return (await server.run('RESPCAST', 'AUDIT', 'COMMANDS')) as readonly PlainMap[]
}

/** Serves one user's chats. The answer in `failed` throws, and the one in `cancelled` waits for its cancel. */
export function chatsAt(
  library: AnswersLibrary,
  server: Server,
  database: RecordedSnapshot['database'],
) {
  const [username, password] = ADMIN
  const url = `http://127.0.0.1:${server.adminPort}`
  const routes = library.answerRoutes(library.createBackend({ url, username, password }), {
    user: () => 'ann',
    load: ({ key }) => database[key],
    save: ({ key, messages }) => (database[key] = messages),
    onError: () => {},
    async *answer({ chatId, abortSignal }) {
      yield { type: 'text-start', id: '0' }
      yield { type: 'text-delta', id: '0', delta: 'Café' }
      if (chatId === 'failed') throw new Error('the model is overloaded')
      if (chatId === 'cancelled' && !abortSignal.aborted) await once(abortSignal, 'abort')
      yield { type: 'text-end', id: '0' }
    },
  })
  const headers = { 'content-type': 'application/json' }
  const request = (method: string, path: string, body?: object) =>
    routes.handler(
      new Request(`http://app.example/api/chat${path}`, {
        method,
        headers,
        body: JSON.stringify(body),
      }),
    )
  const messages = [{ id: 'question', role: 'user', parts: [{ type: 'text', text: 'Hi' }] }]
  return {
    ask: async (id: string) => (await request('POST', '', { id, messages })).json(),
    find: async (id: string) => (await request('GET', `/${id}/stream`)).json(),
    cancel: (id: string) => request('DELETE', `/${id}/stream`),
    drain: routes.drain,
  }
}
