export { StreamError } from './stream/index.ts'
export { RespcastChatTransport } from './transport.ts'
export type { RespcastChatTransportOptions } from './transport.ts'
