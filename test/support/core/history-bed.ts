import { byteString } from '../../../shared/base/bytes.ts'
import { RespReader } from '../../../shared/protocol/resp/reader.ts'
import { isError, isPush, isTagged, type RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Directives } from './settings.ts'
import { TestCore, type ConnectOptions, type TestClient } from './test-core.ts'

/** A client whose output is read as one line of words for each frame. Positions of the current epoch are shown as their number. */
export class LineClient {
  readonly client: TestClient
  readonly #epoch: number

  constructor(client: TestClient, epoch: number) {
    this.client = client
    this.#epoch = epoch
  }

  send(...args: readonly string[]): string[] {
    return this.#lines(this.client.send(...args))
  }

  read(): string[] {
    return this.#lines(this.client.read())
  }

  #lines(output: string): string[] {
    const reader = new RespReader()
    reader.push(Buffer.from(output, 'latin1'))
    const lines: string[] = []
    for (let value = reader.next(); value !== undefined; value = reader.next()) {
      lines.push(wordsOf(value).join(' ').replaceAll(`${this.#epoch}-`, ''))
    }
    return lines
  }
}

export function wordsOf(value: RespValue): string[] {
  if (value === null) return []
  if (value instanceof Uint8Array) return [byteString(value)]
  if (isError(value)) return [value.message]
  if (isTagged(value) && value.type === 'map') return value.entries.flat().flatMap(wordsOf)
  if (isPush(value)) return value.items.flatMap(wordsOf)
  return Array.isArray(value)
    ? value.flatMap(wordsOf)
    : [typeof value === 'string' ? value : JSON.stringify(value)]
}

/** A core with history for `room:*`, unless the directives say otherwise, and a publisher. */
export class HistoryBed {
  readonly core: TestCore
  readonly publisher: TestClient

  constructor(directives: Directives = {}) {
    this.core = new TestCore({ history: [['room:*']], ...directives })
    this.core.history.start()
    this.publisher = this.core.connect()
  }

  /** The position of the message with this number. */
  at(number: number): string {
    return `${this.core.history.head.epoch}-${number}`
  }

  publish(channel: string, payload: string): string {
    return this.publisher.send('PUBLISH', channel, payload)
  }

  follower(options: ConnectOptions = {}): LineClient {
    const client = this.core.connect({ protocol: 3, ...options })
    return new LineClient(client, this.core.history.head.epoch)
  }
}
