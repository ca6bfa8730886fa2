import { createHmac, randomUUID } from 'node:crypto'
import type { Dispatcher, Pool } from 'undici'
import type { Clock } from '../foundation/base/clock.ts'
import { toUtf8 } from '../foundation/base/text-encoding.ts'
import type { PublishHookMessage } from '../../shared/protocol/hook/publish-hook.ts'
import { StatusError } from './call-error.ts'

/** An answer may have this many bytes, plus twice those of its request. */
const ANSWER_BYTES = 1_048_576

/**
 * An idle connection is closed after this time, unless the endpoint announces its own. Many announce none and close after a second or
 * two. A request that crosses their close cannot be resent, since a crash after storing the message looks the same.
 */
const KEEP_ALIVE_MS = 500

/** The HTTP endpoint of a `publish-hook` line. It keeps connections alive, follows no redirect and never retries. */
export class HookEndpoint {
  readonly #url: URL
  readonly #keys: () => readonly Buffer[]
  readonly #clock: Clock
  /** undici is loaded only if a hook needs it. */
  readonly #pool: Promise<Pool>

  constructor(url: URL, keys: () => readonly Buffer[], clock: Clock) {
    this.#url = url
    this.#keys = keys
    this.#clock = clock
    this.#pool = import('undici').then(
      ({ Pool }) => new Pool(url.origin, { keepAliveTimeout: KEEP_ALIVE_MS }),
    )
  }

  /** @returns The JSON of the response; undefined for 204. @throws Error The cause, for the log. */
  async ask(message: PublishHookMessage): Promise<unknown> {
    const request = Buffer.from(jsonOf(message))
    const pool = await this.#pool
    const { statusCode, body } = await pool.request({
      method: 'POST',
      path: this.#url.pathname + this.#url.search,
      headers: this.#headers(request),
      body: request,
      signal: message.signal,
    })
    const bytes = read(body, ANSWER_BYTES + 2 * request.length)
    if (statusCode === 200) return parse(await bytes)
    if (statusCode === 204) {
      await bytes
      return undefined
    }
    throw new StatusError(statusCode, await bytes.then(parse).catch(() => undefined))
  }

  async close(): Promise<void> {
    await (await this.#pool).destroy()
  }

  /** @see https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md */
  #headers(body: Buffer): Record<string, string> {
    const id = `msg_${randomUUID()}`
    const timestamp = `${Math.floor(this.#clock.wallMs() / 1000)}`
    const signatures = this.#keys().map(
      (key) =>
        `v1,${createHmac('sha256', key).update(`${id}.${timestamp}.`).update(body).digest('base64')}`,
    )
    return {
      'content-type': 'application/json',
      'user-agent': 'respcast',
      'webhook-id': id,
      'webhook-timestamp': timestamp,
      ...(signatures.length > 0 && { 'webhook-signature': signatures.join(' ') }),
    }
  }
}

/** Bytes that are not UTF-8 appear in base64 only. */
function jsonOf(message: PublishHookMessage): string {
  const { user, sub, issuer, info = null, b64channel, b64payload, b64id } = message
  return JSON.stringify({
    ...(b64channel === undefined ? { channel: message.channel } : { b64channel }),
    ...(b64payload === undefined ? { payload: message.payload } : { b64payload }),
    user,
    sub,
    issuer,
    info,
    ...(b64id === undefined ? { id: message.id } : { b64id }),
  })
}

async function read(body: Dispatcher.ResponseData['body'], maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > maxBytes) throw new Error(`the response is larger than ${maxBytes} bytes`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks, bytes)
}

const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** The parser's own error would quote the body. */
function parse(body: Buffer): unknown {
  let text: string
  let answer: unknown
  try {
    text = UTF8.decode(toUtf8(body, 'the response'))
    answer = JSON.parse(text)
  } catch {
    throw new Error('the response with status 200 is not JSON in UTF-8; send {} or 204 to pass')
  }
  if (repeatsMember(text, answer)) throw new Error('the answer has a member twice')
  return answer
}

/** `JSON.parse` keeps the last value, which may undo a rejection. Nested objects are malformed anyway. */
function repeatsMember(json: string, parsed: unknown): boolean {
  const structure = json.replaceAll(/\\./g, '').replaceAll(/"[^"]*"/g, '')
  const isFlat = structure.trimStart().lastIndexOf('{') === 0
  return isFlat && structure.split(':').length - 1 > Object.keys(parsed as object).length
}
