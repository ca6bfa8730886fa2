import { rawOf } from '../raw-backend.ts'
import type { UIMessage } from 'ai'
import { checkOptions } from '../checks.ts'
import type { Added } from '../added-members.ts'
import { handlerOf, type Handler } from '../http/handler.ts'
import { headerOf, requestOf, type ServerRequest } from '../http/incoming.ts'
import { USER_HEADER } from '../../../shared/protocol/expected-user.ts'
import type { BackendError } from '../../../shared/operations/error.ts'
import { MARK } from '../../../shared/protocol/answers/protocol.ts'
import { missingRule } from '../../../shared/protocol/stream/error.ts'
import { cancel, find, start } from './actions.ts'
import type { Call } from './actions.ts'
import { Application, isResponse, report } from './application.ts'
import type { AnyOptions } from './application.ts'
import { MAX_BODY_VALUES } from './body-limits.ts'
import { digestOf, prefixOf } from './channels.ts'
import { ChatLog } from './chat-log.ts'
import type { AnswerBackend } from './chat-log.ts'
import { chatIdIn, jsonIn } from './incoming.ts'
import type { AnswerRoutesOptions } from './options.ts'
import { FAILURE } from './producer.ts'
import { questionOf } from './question.ts'
import { Rejection } from './rejection.ts'

const MAX_BODY_BYTES = 32 * 1_048_576
const METHODS = ['POST', 'GET', 'DELETE']
const HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' }

/** The type of `app.respcast` allows for test doubles without the other methods. */
type Publisher = Pick<AnswerBackend, 'publish'> & Partial<Record<keyof AnswerBackend, unknown>>

/** Next.js needs an export for each method. */
type Method = (request: Request, ...context: unknown[]) => Promise<Response>

/** The handler of all three routes. */
export interface AnswerHandler extends Handler<ServerRequest>, Handler {}

interface Mountable {
  /** Serves all three. If a further argument has a `waitUntil` method, as on workerd and Netlify, it keeps the answer running. */
  readonly handler: AnswerHandler
}

/** The routes `POST <api>`, and `GET` and `DELETE <api>/<chatId>/stream`. */
export interface AnswerRoutes extends Added<Mountable> {
  readonly POST: Method
  readonly GET: Method
  readonly DELETE: Method
  /** Resolves when the answers of this process are stored. Await it before you exit. */
  readonly drain: () => Promise<void>
}

/**
 * Makes the routes that start, resume and cancel a model's answers. Their state is in Respcast, so any process can serve any request.
 *
 * @example
 * export const { POST, GET, DELETE } = answerRoutes(respcast, { user, answer, load, save })
 */
export function answerRoutes<Message extends UIMessage = UIMessage, Incoming = Request>(
  respcast: Publisher | { readonly raw: Publisher },
  given: AnswerRoutesOptions<Message, Incoming>,
): AnswerRoutes {
  const backend = rawOf(respcast) as AnswerBackend
  const options = checked(backend, given)
  const running = new Set<Promise<void>>()

  async function answer(request: unknown, context: readonly unknown[]): Promise<Response> {
    const works: Promise<void>[] = []
    const background = (work: Promise<void>): void => void works.push(work)
    const response = respond(backend, options, request, background).catch((error: unknown) =>
      failureOf(options, error),
    )
    // Registered before the response, because a platform may end a request whose page has left.
    const work = response.then(() => Promise.all(works)).then(() => void running.delete(work))
    running.add(work)
    try {
      if (requestOf(request).method !== 'GET') keeperOf([options, ...context])?.waitUntil(work)
    } catch (error) {
      report(options, error)
    }
    return response
  }

  const handler = handlerOf({ answer, report: (error) => report(options, error) })
  return {
    handler,
    POST: handler,
    GET: handler,
    DELETE: handler,
    async drain() {
      while (running.size > 0) await Promise.all(running)
    },
  }
}

function checked(backend: AnswerBackend, options: AnyOptions): AnyOptions {
  if (typeof backend?.history !== 'function' || typeof backend.read !== 'function')
    throw new TypeError(
      'answerRoutes needs the result of createBackend() or attach(), or app.respcast',
    )
  checkOptions(options, {
    user: 'a function',
    answer: 'a function',
    load: 'a function',
    save: 'a function',
    waitUntil: 'a function',
    onError: 'a function',
    maxBodyBytes: 'a positive number',
    maxBodyValues: 'a positive number',
  })
  for (const name of ['user', 'answer', 'load', 'save'] as const)
    if (!options[name]) throw new TypeError(`answerRoutes needs the function ${name}`)
  return options
}

async function respond(
  backend: AnswerBackend,
  options: AnyOptions,
  request: unknown,
  background: Call['background'],
): Promise<Response> {
  const { method = '' } = requestOf(request)
  if (!METHODS.includes(method)) throw new Rejection(405, `Use ${METHODS.join(', ')}.`)
  const user = await options.user(request)
  if (isResponse(user)) return user
  if (!user) throw new Rejection(401, 'Sign in to continue.')
  const prefix = prefixOf(user)
  const expected = headerOf(request, USER_HEADER)
  if (expected !== undefined && expected !== encodeURIComponent(user))
    throw new Rejection(409, 'Another user has signed in. Reload the page.')

  const maxBytes = options.maxBodyBytes ?? MAX_BODY_BYTES
  const maxValues = options.maxBodyValues ?? MAX_BODY_VALUES
  const question =
    method === 'POST' ? await questionOf(await jsonIn(request, maxBytes, maxValues)) : undefined
  const chatId = question?.chatId ?? chatIdIn(request)
  const key = await digestOf([user, chatId])
  const application = new Application(options, { user, chatId, key })
  const log = new ChatLog(backend, `${prefix}chat:${key}`)
  const call = { backend, application, log, user, request, maxValues, background }
  const result = await (question ? start(call, question) : (method === 'GET' ? find : cancel)(call))
  return result
    ? Response.json({ ...MARK, ...result }, { headers: HEADERS })
    : new Response(null, { status: 204, headers: HEADERS })
}

/** Plain text, because `useChat` shows the body as its error. */
function failureOf(options: AnyOptions, error: unknown): Response {
  if (isResponse(error)) return error
  const { status, message } = error instanceof Rejection ? error : reported(options, error)
  const allow = status === 405 && { allow: METHODS.join(', ') }
  return new Response(message, { status, headers: { ...HEADERS, ...allow } })
}

function reported(options: AnyOptions, error: unknown): Rejection {
  const { code, retry } = Object(error) as Partial<BackendError>
  report(options, code === 'NOHISTORY' ? missingRule('answer:*') : error)
  return retry
    ? new Rejection(503, 'The chat is unavailable. Try again in a moment.')
    : new Rejection(500, FAILURE)
}

interface Keeper {
  waitUntil(work: Promise<void>): unknown
}

/** Falls back on the context that Next.js specifies for the platforms that host it. */
function keeperOf(candidates: readonly unknown[]): Keeper | undefined {
  const globals = globalThis as Record<symbol, { get?(): unknown } | undefined>
  return [...candidates, globals[Symbol.for('@next/request-context')]?.get?.()].find(
    (each): each is Keeper => typeof (each as Partial<Keeper> | null)?.waitUntil === 'function',
  )
}
