// The entry point `respcast/ai/react`.

export { StreamError } from '../index.ts'
export { useRespcastChat } from './use-chat.ts'
export type { UseRespcastChatOptions } from './use-chat.ts'
