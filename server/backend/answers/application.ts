import type { UIMessage } from 'ai'
import { errorTextOf } from '../../../shared/protocol/answers/error-text.ts'
import { readerOf } from '../stream/source.ts'
import type { SourceReader } from '../stream/source.ts'
import { isModelResult, uiStreamOf } from './model-result.ts'
import type { AnswerRequest, AnswerRoutesOptions, Chat } from './options.ts'
import { Rejection } from './rejection.ts'

/** Options with any types of messages and requests. */
export type AnyOptions = AnswerRoutesOptions<UIMessage, unknown>

/** Calls the application's functions for one chat, and detects the mistakes that would go unnoticed with one user. */
export class Application {
  readonly #options: AnyOptions
  readonly #chat: Chat

  constructor(options: AnyOptions, chat: Chat) {
    this.#options = options
    this.#chat = chat
  }

  async load(): Promise<UIMessage[]> {
    const [chat, used] = observed(this.#chat)
    const messages: unknown = (await this.#options.load(chat)) ?? []
    checkOwner('load', used)
    if (Array.isArray(messages) && messages.every(isMessage)) return [...messages]
    throw new TypeError('load must return the array that save got, or nothing for a new chat')
  }

  async save(messages: readonly UIMessage[]): Promise<void> {
    // Without undefined values, which some databases reject.
    const [chat, used] = observed({ ...this.#chat, messages: asJson([...messages]) })
    await this.#options.save(chat)
    checkOwner('save', used)
  }

  /** @throws {Rejection} If the application rejects the question. */
  async answer(fields: Omit<AnswerRequest<UIMessage, unknown>, keyof Chat>): Promise<SourceReader> {
    const [request, used] = observed({ ...this.#chat, ...fields })
    const result = await this.#options.answer(request)
    if (isResponse(result) && !result.ok) {
      const text = errorTextOf(result.status, await result.text(), 'The question was rejected.')
      throw new Rejection(result.status, text)
    }
    if (isResponse(result) || typeof result !== 'object' || result === null) {
      throw new TypeError(
        'answer must return the result of streamText, or a UI message stream. Do not call toUIMessageStreamResponse()',
      )
    }
    if (!isModelResult(result)) return readerOf(result)
    if (!used.has('abortSignal')) {
      const consequence = 'or the model and its tools continue after a cancel'
      this.report(new TypeError(`answer must pass its abortSignal to the model, ${consequence}`))
    }
    return readerOf(await uiStreamOf(result))
  }

  report(error: unknown): void {
    report(this.#options, error)
  }
}

/** Passes a failure to `onError`, or logs it. It never throws. */
export function report(options: AnyOptions, error: unknown): void {
  // An outage fails every request, and its stack trace says nothing.
  const log = (failure: unknown): void =>
    console.error(
      'respcast: answerRoutes:',
      (failure as { retry?: boolean } | null)?.retry ? String(failure) : failure,
    )
  const notify = async (): Promise<unknown> =>
    options.onError ? options.onError(error) : log(error)
  notify().catch(log)
}

/** By shape, because frameworks bring their own class. */
export function isResponse(value: unknown): value is Response {
  return 'bodyUsed' in Object(value) && 'ok' in Object(value)
}

/** Reports whether a value has the fields of a message that the routes read. */
export function isMessage(value: unknown): value is UIMessage {
  const { id, role, parts } = Object(value) as Record<string, unknown>
  return (
    typeof id === 'string' &&
    (role === 'user' || role === 'assistant' || role === 'system') &&
    Array.isArray(parts) &&
    parts.every((part: { type?: unknown } | null) => typeof part?.type === 'string')
  )
}

/** A copy as the page would get it. It shares the strings, which hold the text and files of a whole chat. */
export function asJson<Value>(value: Value): Value {
  return copyOf(value) as Value
}

function copyOf(value: unknown): unknown {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value
  if (typeof value === 'number') return Number.isFinite(value) ? value + 0 : null
  if (typeof value === 'object' && !('toJSON' in value)) {
    if (Array.isArray(value)) return [...value].map((item) => copyOf(item) ?? null)
    const keys = Object.keys(value)
    // Assigning an index would allocate an array of that length, and `__proto__` would set the prototype.
    if (
      Object.getPrototypeOf(value) === Object.prototype &&
      !keys.some((key) => /^(\d+|__proto__)$/.test(key))
    ) {
      const copy: Record<string, unknown> = {}
      for (const key of keys) {
        const field = copyOf((value as typeof copy)[key])
        if (field !== undefined) copy[key] = field
      }
      return copy
    }
  }
  const text = JSON.stringify(value) as string | undefined
  return text && JSON.parse(text)
}

function checkOwner(name: string, used: ReadonlySet<string>): void {
  if (used.has('chatId') && !used.has('user') && !used.has('key')) {
    throw new TypeError(
      `${name} uses chatId without user, so any user could open another's chat. Use both, or key`,
    )
  }
}

/** Returns a copy of an argument, and the names of the fields that have been read from it. */
function observed<Fields extends object>(fields: Fields): [Fields, ReadonlySet<string>] {
  const used = new Set<string>()
  const copy = {}
  for (const [name, value] of Object.entries(fields)) {
    const get = (): unknown => used.add(name) && value
    Object.defineProperty(copy, name, { get, enumerable: true })
  }
  return [copy as Fields, used]
}
