export { TestServer } from './test-server.ts'
export type { PublishedMessage, TestServerOptions } from './test-server.ts'
export type { TestHistoryRule } from './test-history.ts'
export type { TestHook, TestHookAnswer, TestHookMessage } from './test-hooks.ts'
