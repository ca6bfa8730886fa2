export { StreamError } from '../../../shared/protocol/stream/error.ts'
export type { StreamErrorCode } from '../../../shared/protocol/stream/error.ts'
export type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
export { publishStream } from '../../../server/backend/stream/publish-stream.ts'
export type {
  PublishedStream,
  PublishStreamOptions,
} from '../../../server/backend/stream/publish-stream.ts'
export { readStream } from './read-stream.ts'
export type { ChunkStream } from '../../../shared/protocol/stream/chunk-queue.ts'
export type { ReadStreamOptions } from './read-stream.ts'
export type { StreamClient } from './kept-messages.ts'
export type { StreamSource } from '../../../server/backend/stream/source.ts'
export type { StreamTarget } from '../../../server/backend/stream/target.ts'
