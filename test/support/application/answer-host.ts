import { hostApplication, hostDirectives } from './host-application.ts'

/** The user of every chat. */
export const USER = 'ada'

/** Makes an application with Respcast for many answers at once. It closes after the test. */
export async function answerHost({ respcast, answerChannels }) {
  const app = hostApplication()
  await app.register(respcast, {
    directives: {
      ...hostDirectives(),
      history: 'answer:* count 20000 age 600 bytes 4mb',
      'http-connection-rate-per-ip': '0',
      'ws-max-connections-per-user': '0',
    },
  })
  const token = await app.respcast.token(USER, { subscribe: [answerChannels(USER)] })
  return { app, token, listen: () => app.listen({ port: 0, host: '127.0.0.1' }) }
}
