import { visitAll, type Scheduler } from '../../../foundation/base/scheduler.ts'

/** Longer text moves into a buffer, which lies outside the heap. */
const CHUNK_CHARACTERS = 65_536

/** Text that is built by appending. */
class Chunks {
  readonly buffers: Buffer[] = []
  rest = ''

  get isEmpty(): boolean {
    return this.buffers.length === 0 && this.rest === ''
  }

  add(text: string): void {
    this.rest += text
    if (this.rest.length >= CHUNK_CHARACTERS) this.flush()
  }

  addAll({ buffers, rest }: Chunks): void {
    if (buffers.length > 0) this.flush()
    for (const buffer of buffers) this.buffers.push(buffer)
    this.add(rest)
  }

  flush(): void {
    this.buffers.push(Buffer.from(this.rest))
    this.rest = ''
  }
}

/** Results that spill are completed one at a time. Side by side, they would all hold memory, and all finish too late for their callers. */
export interface SpillQueue {
  last?: Promise<void>
}

/** Serializes the result of one operation. The lists among its fields are time-sliced. */
export class ResultJson {
  readonly #scheduler: Scheduler
  readonly #lists = new Map<readonly unknown[], Chunks>()
  readonly #queue: SpillQueue
  #leave: (() => void) | undefined

  constructor(scheduler: Scheduler, queue: SpillQueue = {}) {
    this.#queue = queue
    this.#scheduler = scheduler
  }

  /** See `Link.spill`. */
  readonly spill = async (list: unknown[]): Promise<void> => {
    this.#lists.set(list, await this.#encodeItems(list))
    list.length = 0
    if (this.#leave) return
    const previous = this.#queue.last
    this.#queue.last = new Promise((resolve) => (this.#leave = resolve))
    await previous
  }

  /** Lets the next result continue. Call it after a failure too. */
  close(): void {
    this.#leave?.()
  }

  /** The same text as `JSON.stringify`, with the spilled items in their lists. */
  async encode(result: Record<string, unknown>): Promise<string | Buffer> {
    const json = new Chunks()
    json.add('{')
    const fields = Object.entries(result).filter(([, value]) => value !== undefined)
    for (const [at, [name, value]] of fields.entries()) {
      json.add(`${at === 0 ? '' : ','}${JSON.stringify(name)}:`)
      if (Array.isArray(value)) {
        json.add('[')
        json.addAll(await this.#encodeItems(value))
        json.add(']')
      } else json.add(JSON.stringify(value))
    }
    json.add('}')
    if (json.buffers.length === 0) return json.rest
    json.flush()
    return this.#concat(json.buffers)
  }

  async #encodeItems(list: readonly unknown[]): Promise<Chunks> {
    const json = this.#lists.get(list) ?? new Chunks()
    await visitAll(this.#scheduler, list, (item) =>
      json.add(`${json.isEmpty ? '' : ','}${JSON.stringify(item ?? null)}`),
    )
    return json
  }

  async #concat(buffers: readonly Buffer[]): Promise<Buffer> {
    const whole = Buffer.allocUnsafe(buffers.reduce((sum, { length }) => sum + length, 0))
    let at = 0
    await visitAll(this.#scheduler, buffers, (buffer) => (at += buffer.copy(whole, at)))
    return whole
  }
}
