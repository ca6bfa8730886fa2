import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeText, type Recording } from './recording.ts'

/** Programs by name: the page, and a text that identifies the first code block to take. */
type Programs = Readonly<Record<string, readonly [page: string, marker: string]>>

/** Programs that import each other share a folder. */
const PROGRAMS: Programs = {
  'readme-server': ['README.md', 'defineChannels('],
  'readme-page': ['README.md', '<h1>Inbox'],
  'readme-publish': ['README.md', "from 'redis'"],
  channels: ['docs/start/node.md', 'export const channels'],
  'channels-server': ['docs/start/node.md', 'userIdOf(request)'],
  'channels-provider': ['docs/start/node.md', 'function Live'],
  'channels-table': ['docs/start/node.md', 'function Orders'],
  'channels-hooks': ['docs/start/node.md', 'toast('],
  'recheck-retry': ['docs/start/node.md', 'async function recheck'],
  'guests/channels': ['docs/start/node.md', 'guests: true'],
  'first-application': ['docs/start/separate-server.md', 'createBackend({ channels })'],
  'socket-io/server': ['docs/start/coming-from.md', 'defineChannels('],
  'socket-io/page': ['docs/start/coming-from.md', "connect('/respcast'"],
  'events/channels': ['docs/guides/events.md', 'defineChannels('],
  'events/routes': ['docs/guides/events.md', 'app.put('],
  'events/page': ['docs/guides/events.md', 'connect<typeof channels>'],
  'events/boards': ['docs/guides/events.md', 'function useBoards'],
  'events/live': ['docs/guides/events.md', "'wave')"],
  'events/hook': ['docs/guides/events.md', 'onPublish('],
  'events/cursor': ['docs/guides/events.md', 'pointermove'],
  'embedding/channels': ['docs/guides/embedding.md', 'defineChannels('],
  'embedding/express': ['docs/guides/embedding.md', "from 'express'"],
  'embedding/fastify': ['docs/guides/embedding.md', "from 'fastify'"],
  'embedding/page': ['docs/guides/embedding.md', "connect('/respcast'"],
  'embedding/vite': ['docs/guides/embedding.md', 'configureServer'],
  'channels-plugin': ['docs/guides/embedding.md', 'interface Register'],
  'client-start': ['docs/guides/client.md', "from 'respcast/client'"],
  'client-script': ['docs/guides/client.md', '/client/client.js'],
  'client-loop': ['docs/guides/client.md', 'function showTicker'],
  'client-stale': ['docs/guides/client.md', 'onStale'],
  'client-caught-up': ['docs/guides/client.md', 'room.caughtUp'],
  'client-typed': ['docs/guides/client.md', 'interface Channels'],
  schema: ['docs/guides/client.md', "from 'valibot'"],
  'publish-retry': ['docs/guides/client.md', "'hello', { retry: true }"],
  'client-app-defaults': ['docs/guides/client.md', 'appDefaults'],
  'client-provider-token': ['docs/guides/identity-providers.md', 'auth0.isAuthenticated'],
  'history-rules': ['docs/guides/history.md', 'defineChannels('],
  'history-gap': ['docs/reference/client.md', "reload('room:7')"],
  'history-pages': ['docs/guides/history.md', 'const newest'],
  'history-restore': ['docs/reference/client.md', 'function restore'],
  'history-ticker': ['docs/guides/history.md', 'latest: true'],
  'presence-change': ['docs/guides/presence.md', 'online: '],
  'presence-state': ['docs/guides/presence.md', 'ttlMs'],
  'react-badge': ['docs/guides/presence.md', 'function Badge'],
  'publishing/channels': ['docs/guides/publishing.md', 'defineChannels('],
  'publishing/moderate': ['docs/guides/publishing.md', 'export function moderate'],
  'publishing/embedded': ['docs/guides/publishing.md', 'onPublish('],
  'publishing/hook': ['docs/guides/publishing.md', "from 'pg'"],
  'react-provider': ['docs/guides/frameworks.md', 'function Layout'],
  'react-room': ['docs/reference/client.md', 'function Room'],
  'react-snapshot': ['docs/guides/frameworks.md', 'function Posts'],
  'react-client': ['docs/reference/client.md', 'client={client}'],
  'vue-publish': ['docs/guides/frameworks.md', 'usePublish(name)'],
  vue: ['docs/reference/client.md', 'use(respcast('],
  'svelte-provider': ['docs/guides/frameworks.md', 'toStore('],
  'svelte-stores': ['docs/reference/client.md', 'connection(client)'],
  'node-client': ['docs/guides/frameworks.md', "from 'ws'"],
  'test-server': ['docs/reference/client.md', "from 'respcast/testing'"],
  'answer-channels': ['docs/guides/answers.md', 'defineChannels('],
  'answer-routes': ['docs/guides/answers.md', 'answerRoutes('],
  'ai-hook': ['docs/guides/answers.md', 'useRespcastChat('],
  'ai-chat': ['docs/guides/answers.md', 'new Chat('],
  'stream-express': ['docs/guides/answers.md', 'generateWords()'],
  'stream-read': ['docs/guides/answers.md', 'readStream'],
  'stream-python': ['docs/reference/streams.md', 'def publish_stream'],
  'ai-express': ['docs/reference/streams.md', 'function forgetWhenDone'],
  'testing-channels': ['docs/guides/application-tests.md', 'function createApp'],
  'backend-rooms': ['docs/guides/backend.md', 'db.roomsOf('],
  'backend-moderate': ['docs/guides/backend.md', 'respcast.mute('],
  'backend-read': ['docs/guides/backend.md', 'respcast.members('],
  'backend-erase': ['docs/guides/backend.md', 'respcast.eraseHistory('],
  'backend-consume': ['docs/guides/backend.md', 'await db.position()'],
  'recheck-channel': ['docs/guides/revocation.md', 'recheckChannel('],
  'mint-express': ['docs/guides/permissions.md', "from 'express'"],
  'token/route': ['docs/guides/permissions.md', 'export const POST'],
  'mint-backend': ['docs/guides/permissions.md', "claims: { org: 'acme' }"],
  'mint-es256': ['docs/guides/permissions.md', "algorithm: 'ES256'"],
  'mint-jose': ['docs/guides/permissions.md', 'SignJWT'],
  'backend-production': ['docs/operate/production.md', 'export const logOut'],
  'presence-news': ['docs/reference/client.md', 'detail.joined'],
  'client-authorize': ['docs/reference/client.md', 'async authorize('],
  'node-redis': ['docs/reference/compatibility.md', "from 'redis'"],
  ioredis: ['docs/reference/compatibility.md', "from 'ioredis'"],
  'backend-error': ['docs/reference/errors.md', 'instanceof BackendError'],
}

/** Those of the releases up to 0.4.0, whose manual has no folders. */
const FLAT_PROGRAMS: Programs = {
  embed: ['docs/embedding.md', "from 'respcast'"],
  browser: ['docs/client.md', "client.psubscribe('user:42:*'"],
  'mint-jose': ['docs/minting.md', 'SignJWT'],
  'mint-python': ['docs/minting.md', 'hmac'],
  'node-redis': ['docs/compatibility.md', "from 'redis'"],
  ioredis: ['docs/compatibility.md', "from 'ioredis'"],
  react: ['docs/frameworks.md', 'client={client}'],
  'test-server': ['docs/frameworks.md', "from 'respcast/testing'"],
  'mint-library': ['docs/minting.md', "from 'respcast/token'"],
  'mint-es256': ['docs/minting.md', "algorithm: 'ES256'"],
  'node-client': ['docs/frameworks.md', "from 'ws'"],
  'typed-channels': ['docs/client.md', 'interface Channels'],
  vue: ['docs/frameworks.md', 'use(respcast('],
  svelte: ['docs/frameworks.md', 'connection(client)'],
  'history-resume': ['docs/history.md', 'resume: true'],
  'history-last': ['docs/history.md', '{ last: 50 }'],
  'history-reload': ['docs/history.md', "getItem('answer:9"],
  'history-latest': ['docs/history.md', 'latest: true'],
  'presence-list': ['docs/presence.md', 'draw(members'],
  'presence-info': ['docs/presence.md', 'tokenMinter'],
  'presence-typing': ['docs/presence.md', 'clearTimeout('],
  'presence-changes': ['docs/client-reference.md', 'room.close()'],
  'history-stored': ['docs/history.md', '/rooms/9/join'],
  'history-caught-up': ['docs/client.md', 'room.caughtUp'],
  'presence-ttl': ['docs/presence.md', 'ttlMs'],
  'presence-joined': ['docs/client-reference.md', 'ttlMs'],
  'react-unread': ['docs/presence.md', 'function Badge'],
  schema: ['docs/client.md', "from 'valibot'"],
  'hook-plugin': ['docs/publishing.md', 'onPublish'],
  'hook-endpoint': ['docs/publishing.md', "from 'standardwebhooks'"],
  'publish-retry': ['docs/publishing.md', 'mayBePublished'],
  'xread-worker': ['docs/publishing.md', 'xRead'],
  'remove-member': ['docs/revocation.md', 'function removeMember'],
  'hook-library': ['docs/publishing.md', 'handler.fastify'],
  'consume-worker': ['docs/publishing.md', '.consume('],
  'stream-publish': ['docs/streams.md', '=> publishStream(redis'],
  'stream-read': ['docs/streams.md', 'readStream'],
  'stream-python': ['docs/streams.md', 'def publish_stream'],
  'ai-routes': ['docs/streams.md', 'streamText'],
  'ai-transport': ['docs/answers.md', 'RespcastChatTransport({ client })'],
  'ai-chat': ['docs/answers.md', 'new Chat('],
  'ai-hook': ['docs/answers.md', 'useRespcastChat('],
  'answer-routes': ['docs/answers.md', 'answerRoutes('],
  'backend-start': ['docs/backend-library.md', 'createBackend()'],
  'backend-token-route': ['docs/backend-library.md', '.tokenRoute('],
  'backend-token': ['docs/backend.md', 'db.roomsOf('],
  'backend-moderate': ['docs/backend.md', 'respcast.mute('],
  'backend-read': ['docs/backend.md', 'respcast.members('],
  'backend-erase': ['docs/backend.md', 'respcast.eraseHistory('],
  'express-attach': ['docs/express.md', 'attach('],
  'react-provider': ['docs/frameworks.md', 'function Layout'],
  'react-snapshot': ['docs/frameworks.md', 'function Posts'],
  'vue-publish': ['docs/frameworks.md', 'usePublish(name)'],
  'readme-attach': ['README.md', 'defineChannels('],
  'browser-authorize': ['docs/client.md', "example.com', { authorize:"],
  'first-application': ['docs/first-application.md', 'createBackend({ channels })'],
  'mint-backend': ['docs/minting.md', 'createBackend().token('],
  'mint-express': ['docs/minting.md', "app.post('/token', createBackend()"],
  'backend-consume': ['docs/backend.md', 'await db.position()'],
  'backend-error': ['docs/errors.md', 'instanceof BackendError'],
  'stream-library': ['docs/streams.md', '=> publishStream(respcast'],
  'testing-app': ['docs/application-tests.md', 'function createApp'],
  'svelte-provider': ['docs/frameworks.md', 'toStore('],
  channels: ['docs/channels.md', 'export const channels'],
  'channels-server': ['docs/channels.md', 'userIdOf(request)'],
  'channels-provider': ['docs/channels.md', 'function Live'],
  'channels-table': ['docs/channels.md', 'function Orders'],
  'channels-plugin': ['docs/embedding.md', 'interface Register'],
}

const EXTENSIONS: Readonly<Record<string, string>> = { python: 'py', html: 'js', svelte: 'ts' }

/** Copies the programs of a release's documentation, unchanged. Of an HTML or Svelte block it takes the script. */
export function recordPrograms({ root, target }: Recording): void {
  const isFlat = !existsSync(join(root, 'docs/guides'))
  // The first releases have most of their programs in their README, client guide or streams guide.
  const otherPages = isFlat ? ['README.md', 'docs/client.md', 'docs/streams.md'] : []
  for (const [name, [page, marker]] of Object.entries(isFlat ? FLAT_PROGRAMS : PROGRAMS)) {
    const text = [page, ...otherPages]
      .filter((file) => existsSync(join(root, file)))
      .map((file) => readFileSync(join(root, file), 'utf8'))
      .join('\n')
    const blocks = [...text.matchAll(/^```(\w+).*\n([^]*?)^```$/gm)]
    const [, language, code] = blocks.find(([block]) => block.includes(marker)) ?? []
    if (language === undefined || code === undefined) {
      console.log(`this release has no program '${name}' in ${page}`)
      continue
    }
    const program = /<script [^>]*>\n([^]*)<\/script>/.exec(code)?.[1] ?? code
    writeText(join(target, 'programs', `${name}.${EXTENSIONS[language] ?? language}`), program)
  }
}
