export { TestServer } from './test-server.ts'
export type { EmittedEvent, PublishedMessage, TestServerOptions } from './test-server.ts'
export type { TestHistoryRule } from './test-history.ts'
export type {
  PublishHook as TestHook,
  PublishHookAnswer as TestHookAnswer,
  PublishHookMessage as TestHookMessage,
} from '../../shared/protocol/hook/publish-hook.ts'
