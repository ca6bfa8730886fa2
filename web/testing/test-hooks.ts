import { bytesOfString, byteString, utf8Bytes, utf8Text } from '../../shared/bytes.ts'
import { compileGlob, type Glob } from '../../shared/glob.ts'
import type { Command } from '../client/imitation/commands.ts'

/** What a hook gets: the same as with `app.respcast.onPublish`. */
export interface TestHookMessage {
  readonly channel: string
  readonly payload: string
  readonly user: string
  /** The user without `jwt:`. */
  readonly sub: string
  /** Always `test`. */
  readonly issuer: string
  /** What the option `info` returns. */
  readonly info: Readonly<Record<string, unknown>> | undefined
  readonly id: string | undefined
  /** Present only if the bytes are not UTF-8. */
  readonly b64channel?: string
  readonly b64payload?: string
  readonly b64id?: string
  /** Aborted when the call times out. */
  readonly signal: AbortSignal
}

/** At most one member may be set. None passes the message. */
export interface TestHookAnswer {
  readonly payload?: string | Uint8Array | undefined
  readonly b64payload?: string | undefined
  readonly drop?: boolean | undefined
  readonly reject?: string | undefined
}

/** A publish hook. A hook of the Fastify plugin fits. */
export type TestHook = (
  message: TestHookMessage,
) => TestHookAnswer | void | Promise<TestHookAnswer | void>

/** The payload to publish, or the reply if nothing is published: 0, or an error line. */
export type Verdict = Uint8Array | 0 | string

const FAILED = 'TRYAGAIN not published'

/** The default of `publish-hook-timeout`. */
const TIMEOUT_MS = 2000

/** The publish hooks of a test server. */
export class TestHooks {
  readonly #hooks: (readonly [Glob, TestHook])[] = []
  readonly #infoOf: (user: string) => unknown

  constructor(infoOf: (user: string) => unknown) {
    this.#infoOf = infoOf
  }

  add(pattern: string, hook: TestHook): void {
    this.#hooks.push([compileGlob(byteString(utf8Bytes(pattern))), hook])
  }

  /** @returns Undefined if no hook matches. Never rejects. */
  ask({ channel, payload, id }: Command<'publish'>, user: string): Promise<Verdict> | undefined {
    const [, hook] = this.#hooks.find(([glob]) => glob.matches(channel)) ?? []
    if (!hook) return undefined
    const controller = new AbortController()
    const timer = setTimeout(() => controller.abort(), TIMEOUT_MS)
    const message: TestHookMessage = {
      channel: utf8Text(bytesOfString(channel)),
      payload: utf8Text(payload),
      user,
      sub: user.replace(/^jwt:/, ''),
      issuer: 'test',
      info: this.#infoOf(user) as TestHookMessage['info'],
      id: id && utf8Text(bytesOfString(id)),
      ...binaryMembers({ b64channel: channel, b64payload: byteString(payload), b64id: id ?? '' }),
      signal: controller.signal,
    }
    return new Promise((resolve, reject) => {
      controller.signal.addEventListener('abort', reject)
      Promise.resolve(hook(message)).then(resolve, reject)
    })
      .then((answer) => verdictOf(answer, payload))
      .catch(() => FAILED)
      .finally(() => clearTimeout(timer))
  }
}

/** Keeps the byte strings that are not UTF-8, in base64. */
function binaryMembers(members: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(members)
      .filter(([, bytes]) => byteString(utf8Bytes(utf8Text(bytesOfString(bytes)))) !== bytes)
      .map(([name, bytes]) => [name, btoa(bytes)]),
  )
}

/** As strict as the server, so that a misspelled `reject` fails in a test too. */
function verdictOf(answer: unknown, payload: Uint8Array): Verdict {
  if (answer === undefined) return payload
  if (typeof answer !== 'object' || answer === null) return FAILED
  const prototype: unknown = Object.getPrototypeOf(answer)
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return FAILED
  const [member, ...others] = Object.entries(answer as Record<string, unknown>).filter(
    ([name, value]) => value !== undefined && !(name === 'drop' && value === false),
  )
  if (!member) return payload
  if (others.length > 0) return FAILED
  const [name, value] = member
  if (name === 'drop' && value === true) return 0
  if (name === 'payload' && value instanceof Uint8Array) return new Uint8Array(value)
  if (typeof value !== 'string') return FAILED
  if (name === 'payload') return utf8Bytes(value)
  if (name === 'b64payload')
    return bytesOfString(atob(value.replaceAll('-', '+').replaceAll('_', '/')))
  if (name !== 'reject') return FAILED
  return `REJECTED ${value.replaceAll(/[\r\n]/g, ' ') || 'the message was rejected'}`
}
