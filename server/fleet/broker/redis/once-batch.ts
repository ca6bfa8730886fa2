import { isError, type RespValue } from '../../../../shared/protocol/resp/types.ts'
import { MAX_BATCH_MESSAGES } from '../../../../shared/protocol/retry-window.ts'
import { byteStringOf } from '../../../core/delivery/segment.ts'
import type { Message } from '../../../core/pubsub/registry.ts'
import { itemsOf, numbersOf } from '../../upstream/replies.ts'
import { NOT_PUBLISHED, type PublishAnswer } from '../answer.ts'
import { digestOf, KEY_REUSED, ownerOf, type Once } from '../once/once.ts'
import { UNPUBLISHED } from './once-script.ts'

/** Room for a full request of `respcast/backend`, and far below any size limit of an upstream. A larger message goes alone. */
const MAX_BYTES = 131_072

/** About the size of a message's other arguments, with their framing. */
const OVERHEAD_BYTES = 100

/** The position of the notes' channel in the arguments. All notes have the same one. */
const NOTE_CHANNEL = 5

/** A message with an id. */
export interface OnceMessage {
  readonly message: Message
  readonly once: Once
  /** Published directly before the message: see `PublishRouting.noteFor`. */
  readonly note: Message | undefined
}

type Done = (answer: PublishAnswer) => void
type Publisher = Pick<Once, 'user' | 'isGuest' | 'isGenerated' | 'limits'>

/** Consecutive messages of one user and owner, as one call of `PUBLISH_ONCE`. Its bounds keep the script short, and within Lua's limit for `unpack`. */
export class OnceBatch {
  readonly args: string[]
  bytes = 0
  /** It ends in the middle of a request. */
  hasMore = false
  readonly #publisher: Publisher
  readonly #pending: { readonly once: Once; readonly done: Done }[] = []

  /**
   * @param maxIds The limit in effect.
   * @param keptIds A store between both limits only stops growing.
   */
  constructor(publisher: Publisher, maxIds: number, keptIds = maxIds) {
    const { windowMs, maxIdsPerUser, keptMs = 0 } = publisher.limits
    const maxOwn = publisher.isGuest ? keptIds : maxIdsPerUser
    const limits = [windowMs, `${maxIds} ${keptIds}`, maxOwn, keptMs].map(String)
    this.#publisher = publisher
    this.args = [digestOf([ownerOf(publisher)]), ...limits, '']
  }

  static bytesOf({ message, once, note }: OnceMessage): number {
    const payloadBytes = once.instead === undefined ? message.payload.length : 0
    return OVERHEAD_BYTES + message.key.length + payloadBytes + (note?.payload.length ?? 0)
  }

  accepts({ user, isGuest, isGenerated, limits }: Publisher, bytes: number): boolean {
    const own = this.#publisher
    return (
      this.#pending.length < MAX_BATCH_MESSAGES &&
      this.bytes + bytes <= MAX_BYTES &&
      user === own.user &&
      isGuest === own.isGuest &&
      isGenerated === own.isGenerated &&
      limits.windowMs === own.limits.windowMs &&
      limits.maxIds === own.limits.maxIds &&
      limits.maxIdsPerUser === own.limits.maxIdsPerUser &&
      limits.keptMs === own.limits.keptMs
    )
  }

  /** Copies the payload, which may not outlive its request. @param adjustment Added to the upstream's receiver count. */
  add(added: OnceMessage, adjustment: number, done: Done): void {
    const { message, once, note } = added
    const { user, id, digest, index, instead } = once
    if (note) this.args[NOTE_CHANNEL] = note.key
    this.args.push(
      `i${digestOf([user, id])}`,
      digest,
      `${index}`,
      instead === undefined ? `${adjustment}` : typeof instead === 'number' ? 'drop' : 'check',
      message.key,
      instead === undefined ? byteStringOf(message.payload) : '',
      note ? byteStringOf(note.payload) : '',
    )
    this.hasMore = once.hasMore ?? this.hasMore
    this.bytes += OnceBatch.bytesOf(added)
    this.#pending.push({ once, done })
  }

  /** Answers each message from the script's reply. @param answerTo Translates an error of the script or of one message. */
  settle(reply: RespValue, answerTo: (line: string) => PublishAnswer): void {
    if (isError(reply)) return this.fail(answerTo(reply.message))
    const items = itemsOf(reply)
    // The first new message reports the evictions of all.
    const first = this.#pending[items.findIndex((item) => typeof item === 'number')]
    if (first) first.once.evicted = Number(items[this.#pending.length] ?? 0)
    if (first?.once.evicted) first.once.lostMs = Number(items[this.#pending.length + 2])
    const share = items[this.#pending.length + 1]
    for (const [at, { once, done }] of this.#pending.entries()) {
      if (typeof share === 'number') once.share = share
      const item = items[at] ?? null
      if (typeof item === 'number') done(item)
      else done(isError(item) ? answerTo(item.message) : unpublishedAnswer(item, once))
    }
  }

  fail(answer: PublishAnswer): void {
    for (const { done } of this.#pending) done(answer)
  }
}

function unpublishedAnswer(item: RespValue, once: Once): PublishAnswer {
  const [reason, receivers = 0] = numbersOf(item)
  if (reason === UNPUBLISHED.reused) return KEY_REUSED
  once.isRepeat = reason === UNPUBLISHED.repeat
  return once.isRepeat ? receivers : (once.instead ?? NOT_PUBLISHED)
}
