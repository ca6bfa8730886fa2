// The entry point `respcast/answers`. It needs the AI SDK, `fetch` and Web Crypto.

export { answerChannels } from './channels.ts'
export type { AnswerRequest, AnswerResult, AnswerRoutesOptions, Chat } from './options.ts'
export { answerRoutes } from './routes.ts'
export type { AnswerHandler, AnswerRoutes } from './routes.ts'
