export { RespcastChatTransport } from './transport.ts'
export type { RespcastChatTransportOptions } from './transport.ts'
