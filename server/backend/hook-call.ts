import {
  bytesOfString,
  byteString,
  concatBytes,
  utf8Bytes,
  utf8Text,
} from '../../shared/base/bytes.ts'
import { readHookAnswer } from '../../shared/protocol/hook/answer.ts'
import { kindOfError, type FailureKind } from '../../shared/protocol/hook/failure.ts'
import type { PublishHook, PublishHookMessage } from '../../shared/protocol/hook/publish-hook.ts'
import { parseJsonObject } from '../../shared/token/text.ts'
import { bodyOf, readBody } from './http/body.ts'
import { headerOf, requestOf } from './http/incoming.ts'
import { SchemaTimeError } from './channels/schema-time.ts'
import { badSetting } from './checks.ts'
import { wallMs } from '../../shared/base/clock.ts'

/** As in the libraries of Standard Webhooks. */
const TOLERANCE_SECONDS = 300

/** A message of a token session, before it is published. */
export interface HookMessage extends PublishHookMessage {
  readonly subject: string
}

/** Decides about a message, with the answers of the plugin's `onPublish`. */
export type HookFunction = (message: HookMessage) => ReturnType<PublishHook>

/** One request to a hook, from any HTTP server. */
export interface HookCall {
  readonly request: unknown
  readonly signal: AbortSignal
}

/** The response to a {@link HookCall}. */
export type HookReply = readonly [status: number, json: object]

/** A hook and its settings. */
export interface HookParts {
  readonly decide: HookFunction
  /** @throws {BackendError} If there is none. */
  readonly keysOf: () => readonly Uint8Array[]
  readonly maxBodyBytes: number
  readonly report: (error: unknown) => void
}

const FAILED = { error: 'the hook failed; its own log has the cause' }

/** The responses from which the server derives the same kind. */
const FAILURES: Readonly<Record<FailureKind, HookReply>> = {
  message: [422, FAILED],
  outage: [503, FAILED],
  bug: [500, { ...FAILED, name: 'TypeError' }],
  error: [500, FAILED],
  silence: [504, FAILED],
}

const UNSIGNED: HookReply = [401, { error: 'the signature is missing or wrong' }]

/** Verifies a request, and asks the hook. It never rejects. */
export async function answerCall(call: HookCall, parts: HookParts): Promise<HookReply> {
  const { decide, report } = parts
  // A mistake in the setup is not the fault of the message, which therefore waits.
  const body = await verifiedBody(call, parts).catch((error: unknown) => {
    report(error)
    return FAILURES.outage
  })
  if (!(body instanceof Uint8Array)) return body
  try {
    const message = messageOf(body, call.signal)
    if (message === undefined)
      return [400, { error: 'the body is not the request of a publish hook' }]
    const answer = readHookAnswer(await decide(message))
    return [
      200,
      answer.payload instanceof Uint8Array
        ? { b64payload: btoa(byteString(answer.payload)) }
        : answer,
    ]
  } catch (error) {
    // A flood must not fill the application's log.
    if (!(error instanceof SchemaTimeError)) report(error)
    return FAILURES[kindOfError(error) ?? 'error']
  }
}

async function verifiedBody(
  { request }: HookCall,
  { keysOf, maxBodyBytes, report }: HookParts,
): Promise<Uint8Array | HookReply> {
  if (requestOf(request).method !== 'POST') return [405, { error: 'use POST' }]
  const keys = keysOf()
  const [id, time, signatures] = ['id', 'timestamp', 'signature'].map((name) =>
    headerOf(request, `webhook-${name}`),
  )
  if (typeof id !== 'string' || typeof time !== 'string' || typeof signatures !== 'string')
    return UNSIGNED
  const { unread, raw } = bodyOf(request)
  const chunks = unread ?? (raw && [raw])
  if (chunks === undefined) {
    throw badSetting(
      'the request body',
      'was already read, so its signature cannot be verified. Mount the hook before any body parser, such as express.json(). In Fastify, use app.post(path, handler.fastify)',
    )
  }
  const body = await readBody(chunks, maxBodyBytes)
  if (body === 'incomplete') return [408, { error: 'the body is incomplete' }]
  if (body === 'too large')
    return [413, { error: `the body is larger than ${maxBodyBytes} bytes (maxBodyBytes)` }]
  if (!(await isSigned(concatBytes([utf8Bytes(`${id}.${time}.`), body]), signatures, keys)))
    return UNSIGNED
  if (Math.abs(wallMs() / 1000 - Number(time)) <= TOLERANCE_SECONDS) return body
  const stale = badSetting(
    'webhook-timestamp',
    `is off by more than ${TOLERANCE_SECONDS} s: a clock is wrong, or the request is a replay`,
  )
  report(stale)
  return [401, { error: stale.message }]
}

/** Hashes the content once for each key, however many signatures the request has. */
async function isSigned(
  content: Uint8Array<ArrayBuffer>,
  signatures: string,
  keys: readonly Uint8Array[],
): Promise<boolean> {
  const hmac = { name: 'HMAC', hash: 'SHA-256' }
  for (const bytes of keys) {
    const key = await crypto.subtle.importKey('raw', new Uint8Array(bytes), hmac, false, ['sign'])
    const digest = new Uint8Array(await crypto.subtle.sign('HMAC', key, content))
    const expected = `v1,${btoa(byteString(digest))}`
    if (signatures.split(' ').some((each) => equalsInConstantTime(expected, each))) return true
  }
  return false
}

function equalsInConstantTime(expected: string, given: string): boolean {
  let difference = expected.length ^ given.length
  for (let at = 0; at < expected.length; at++)
    difference |= expected.charCodeAt(at) ^ given.charCodeAt(at)
  return difference === 0
}

function messageOf(body: Uint8Array, signal: AbortSignal): HookMessage | undefined {
  const fields = parseJsonObject(utf8Text(body))
  if (typeof fields?.['sub'] !== 'string') return undefined
  const [channel, payload, id] = ['channel', 'payload', 'id'].map((name) => {
    const exact = fields[`b64${name}`]
    return typeof exact === 'string' ? utf8Text(bytesOfString(atob(exact))) : fields[name]
  })
  if (typeof channel !== 'string' || typeof payload !== 'string') return undefined
  return {
    ...fields,
    channel,
    payload,
    id,
    subject: fields['sub'],
    info: fields['info'] ?? undefined,
    signal,
  } as HookMessage
}
