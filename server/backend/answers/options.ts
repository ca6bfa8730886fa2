import type { UIMessage, UIMessageChunk } from 'ai'

type Awaitable<Value> = Value | PromiseLike<Value>

/** One chat of one user. */
export interface Chat {
  readonly user: string
  /** The page chooses it, so two users can have the same. */
  readonly chatId: string
  /** 32 hex digits that stand for both. It is safe as a primary key or a file name. */
  readonly key: string
}

/** The argument of `answer`. */
export interface AnswerRequest<
  Message extends UIMessage = UIMessage,
  Incoming = Request,
> extends Chat {
  /** The chat so far, without the unfinished parts that a model would reject. */
  readonly messages: Message[]
  /** Pass it to the model call. It is aborted at a cancel, but not when the page leaves. */
  readonly abortSignal: AbortSignal
  /** The JSON that the page posted, with the stored messages that its transport left out. */
  readonly body: Readonly<Record<string, unknown>>
  readonly request: Incoming
}

/** The result of `streamText` or of an agent's `stream`: that of AI SDK 7, or of 6. */
export type ModelResult =
  | { readonly stream: ReadableStream<{ readonly type: string }> }
  | { toUIMessageStream(): ReadableStream<UIMessageChunk> }

/** The result of a model call, a UI message stream, or an error response that rejects the question. */
export type AnswerResult =
  | ModelResult
  | ReadableStream<UIMessageChunk>
  | AsyncIterable<UIMessageChunk>
  | Response

/** Options of `answerRoutes`. @typeParam Incoming The request of your framework. */
export interface AnswerRoutesOptions<Message extends UIMessage = UIMessage, Incoming = Request> {
  /** Returns the subject of the signed-in user's token. Null gives status 401, and a response is sent as it is. */
  user(request: Incoming): Awaitable<string | null | undefined | Response>
  /** Calls the model. */
  answer(request: AnswerRequest<Message, Incoming>): Awaitable<AnswerResult>
  /** Returns what `save` last stored for this user's chat, or nothing for a new chat. */
  load(chat: Chat): Awaitable<readonly Message[] | null | undefined>
  /** Replaces all messages of this user's chat. */
  save(chat: Chat & { readonly messages: Message[] }): unknown
  /** Keeps the process alive until an answer is stored, as `after` of Next.js does. */
  readonly waitUntil?: ((work: Promise<void>) => unknown) | undefined
  /** Receives failures, of which the page learns no details. By default they are logged. */
  readonly onError?: ((error: unknown) => unknown) | undefined
  /** A larger request gets status 413. Default: 32 MB. */
  readonly maxBodyBytes?: number | undefined
  /** A request with more JSON values gets status 413. A fifth of them may be new to the chat. Default: 250,000. */
  readonly maxBodyValues?: number | undefined
}
