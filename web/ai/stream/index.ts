export { StreamError } from '../../../shared/protocol/stream/error.ts'
export type { StreamErrorCode } from '../../../shared/protocol/stream/error.ts'
export type { StreamHandle } from '../../../shared/protocol/stream/handle.ts'
export { publishStream } from '../../../server/library/stream/publish-stream.ts'
export type {
  PublishedStream,
  PublishStreamOptions,
} from '../../../server/library/stream/publish-stream.ts'
export { readStream } from './read-stream.ts'
export type { ChunkStream } from '../../../shared/protocol/stream/chunk-queue.ts'
export type { ReadStreamOptions } from './read-stream.ts'
export type { StreamClient } from './kept-messages.ts'
export type { StreamSource } from '../../../server/library/stream/source.ts'
export type { StreamTarget } from '../../../server/library/stream/target.ts'
