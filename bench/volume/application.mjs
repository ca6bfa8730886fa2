// An application with the ready-made routes: `node application.mjs <probe port> <HTTP port> <directory of the build>`.
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'

const [probePort, httpPort, root] = process.argv.slice(2)
const { createBackend } = await import(`${root}/dist/server/backend.js`)
const { answerRoutes } = await import(`${root}/dist/answers/answers.js`)

const respcast = createBackend()
const chats = new Map()
const turns = Array.from({ length: Number(process.env.STORED_TURNS) }, (_, at) => [
  { id: `q${at}`, role: 'user', parts: [{ type: 'text', text: 'Why?' }] },
  {
    id: `a${at}`,
    role: 'assistant',
    parts: [
      { type: 'tool-find', toolCallId: 'c', state: 'output-available', input: {}, output: [at] },
      { type: 'text', text: 'x'.repeat(4000) },
    ],
  },
]).flat()
const answers = answerRoutes(respcast, {
  user: () => 'ada',
  load: ({ key, chatId }) => chats.get(key) ?? (chatId === 'chat' ? turns : []),
  save: ({ key, messages }) => chats.set(key, messages),
  answer: () =>
    ReadableStream.from([
      { type: 'text-start', id: 't' },
      { type: 'text-delta', id: 't', delta: 'Hello' },
      { type: 'text-end', id: 't' },
    ]),
})
const token = respcast.tokenRoute({ user: () => 'ada', grants: () => ({ channels: ['room:7'] }) })
const hook = respcast.hook(({ payload }) => ({ payload }))

async function sendToken(request, response) {
  const result = await token(request)
  response.writeHead(result.status).end(await result.text())
}

createServer((request, response) => {
  if (request.url === '/hook') hook(request, response)
  else if (request.url === '/token') void sendToken(request, response)
  else if (request.url === '/drain') void answers.drain().then(() => response.end())
  else answers.handler(request, response)
}).listen(Number(httpPort), '127.0.0.1')

createTcpServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(
  Number(probePort),
  '127.0.0.1',
)
