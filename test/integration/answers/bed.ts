import { Chat } from '@ai-sdk/react'
import { expect, onTestFinished } from 'vitest'
import { RespcastChatTransport } from '../../../web/ai/index.ts'
import { answerChannels, answerRoutes } from '../../../server/backend/answers/index.ts'
import { BACKEND_ACL, backendAt } from '../../support/application/backend-library.ts'
import { connectBrowser } from '../../support/client/browser-client.ts'
import { manualSource } from '../../support/client/streams.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'

export const API = 'http://app.test/api/chat'
export const until = (read) => expect.poll(read, { timeout: 25_000, interval: 10 })

export const question = (id) => ({ id, role: 'user', parts: [{ type: 'text', text: id }] })
export const delta = (text) => ({ type: 'text-delta', id: 't', delta: text })
export const textsOf = (messages) =>
  messages.map(({ parts }) => parts.map(({ text }) => text).join(''))

export function startGateway(upstream?, ...directives) {
  const rule = '--history answer:* count 20000 age 600 bytes 4mb'.split(' ')
  return GatewayProcess.start({ upstream, acl: BACKEND_ACL, directives: [...rule, ...directives] })
}

/** Two instances of the routes that share only a storage and Respcast. The test writes each answer. */
export function answerBed(gateways, options = {}) {
  const [chats, calls, errors, id] = [new Map(), [], [], crypto.randomUUID()]
  const backends = [0, -1].map((at) => backendAt(`http://127.0.0.1:${gateways.at(at).adminPort}`))
  const instances = backends.map((backend) =>
    answerRoutes(backend, {
      user: (request) => request.headers.get('user'),
      answer(request) {
        const source = manualSource()
        calls.push({ ...request, ...source })
        source.write({ type: 'text-start', id: 't' }, delta(`a${calls.length}`))
        return source.chunks
      },
      load: async ({ user }) => chats.get(user),
      save: async ({ user, messages }) => chats.set(user, messages),
      onError: (error) => errors.push(error),
      ...options,
    }),
  )

  function send(method, { at = 0, user = 'ann', body = {}, headers = {} } = {}) {
    const isPost = method === 'POST'
    const init = {
      method,
      headers: { user, 'content-type': 'application/json', ...headers },
      body: isPost ? JSON.stringify({ id, ...body }) : null,
    }
    return instances[at].handler(new Request(isPost ? API : `${API}/${id}/stream`, init))
  }

  function open({ at = 0, user = 'ann', grant = answerChannels(user), ...init } = {}) {
    const token = () => backends[at].token(user, { subscribe: [grant] })
    const client = connectBrowser(gateways.at(-at).wsUrl, { token })
    onTestFinished(() => client.close())
    const transport = new RespcastChatTransport({
      client,
      api: API,
      headers: { user },
      fetch: (url, request) => instances[at].handler(new Request(url, request)),
      setMessages: (update) => void (chat.messages = update(chat.messages)),
    })
    const chat = new Chat({ id, transport, ...init })
    return Object.assign(chat, {
      client,
      cancel: () => transport.cancel(id),
      ask: (text) => chat.sendMessage(question(text)),
      see: (...texts) => until(() => textsOf(chat.messages)).toEqual(texts),
    })
  }

  onTestFinished(async () => {
    for (const call of calls) call.fail(new Error('The test is over'))
    await Promise.all(instances.map((routes) => routes.drain()))
  })
  const stored = (user = 'ann') => textsOf(chats.get(user) ?? [])
  return { backends, calls, chats, errors, id, instances, open, send, stored }
}
