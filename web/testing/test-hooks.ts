import { bytesOfString, byteString, utf8Bytes, utf8Text } from '../../shared/base/bytes.ts'
import { readHookAnswer } from '../../shared/protocol/hook/answer.ts'
import { kindOfError } from '../../shared/protocol/hook/failure.ts'
import { HookHealth, UNPROCESSABLE } from '../../shared/protocol/hook/health.ts'
import { hookMatcher, type HookMatcher } from '../../shared/protocol/hook/pattern.ts'
import type { PublishHook, PublishHookMessage } from '../../shared/protocol/hook/publish-hook.ts'
import { subjectOf } from '../../shared/protocol/subject.ts'
import { NOT_PUBLISHED } from '../../shared/protocol/texts.ts'
import type { Command } from '../client/imitation/commands.ts'

/** The payload to publish, or the reply if nothing is published: 0, or an error line. */
export type Verdict = Uint8Array | 0 | string

/** The default of `publish-hook-timeout`. */
const TIMEOUT_MS = 2000

/** The publish hooks of a test server. */
export class TestHooks {
  readonly #hooks: { matches: HookMatcher; hook: PublishHook; health: HookHealth }[] = []
  /** The verdicts of XCHECK, by user and id. */
  readonly #checked = new Map<string, Verdict>()
  readonly #infoOf: (user: string) => unknown

  constructor(infoOf: (user: string) => unknown) {
    this.#infoOf = infoOf
  }

  add(pattern: string, hook: PublishHook): void {
    this.#hooks.push({
      matches: hookMatcher(byteString(utf8Bytes(pattern))),
      hook,
      health: new HookHealth(),
    })
  }

  /** @returns Undefined if no hook is asked. Never rejects. */
  ask(
    { name, channel, payload, id }: Command<'publish'>,
    user: string,
  ): Promise<Verdict> | undefined {
    const { hook, health } = this.#hooks.find((entry) => entry.matches(channel)) ?? {}
    const isCheck = name === 'XCHECK'
    if (!hook || !health || (isCheck && !health.isInDoubt(user, Date.now()))) {
      if (isCheck) for (const entry of this.#hooks) entry.health.noteBlocked(user)
      return undefined
    }
    const checkKey = JSON.stringify([user, id])
    const checked = this.#checked.get(checkKey)
    if (!isCheck) this.#checked.delete(checkKey)
    if (checked !== undefined) return Promise.resolve(checked)
    const key = (): string => JSON.stringify([user, channel, byteString(payload)])
    const call = { user, key, hasId: id !== undefined, startMs: Date.now() }
    const controller = new AbortController()
    const timer = setTimeout(() => controller.abort(), TIMEOUT_MS)
    const sub = subjectOf(user)?.sub ?? user
    const message: PublishHookMessage = {
      channel: utf8Text(bytesOfString(channel)),
      payload: utf8Text(payload),
      user,
      sub,
      subject: sub,
      issuer: 'test',
      info: this.#infoOf(user) as PublishHookMessage['info'],
      id: id && utf8Text(bytesOfString(id)),
      ...binaryMembers({ b64channel: channel, b64payload: byteString(payload), b64id: id ?? '' }),
      signal: controller.signal,
    }
    return new Promise((resolve, reject) => {
      controller.signal.addEventListener('abort', reject)
      Promise.resolve(hook(message)).then(resolve, reject)
    })
      .then((answer) => {
        const verdict = verdictOf(answer, payload)
        health.answered(call, typeof verdict === 'object', Date.now())
        if (isCheck && typeof verdict !== 'string') this.#checked.set(checkKey, verdict)
        return verdict
      })
      .catch((error: unknown) => {
        const kind = controller.signal.aborted ? 'silence' : 'error'
        return health.failed(call, kindOfError(error) ?? kind, Date.now())
          ? UNPROCESSABLE
          : NOT_PUBLISHED
      })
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

function verdictOf(answer: unknown, original: Uint8Array): Verdict {
  const { payload = original, b64payload, drop, reject } = readHookAnswer(answer)
  if (drop) return 0
  if (reject !== undefined) return `REJECTED ${reject.replaceAll(/[\r\n]/g, ' ')}`
  if (b64payload !== undefined)
    return bytesOfString(atob(b64payload.replaceAll('-', '+').replaceAll('_', '/')))
  return typeof payload === 'string' ? utf8Bytes(payload) : new Uint8Array(payload)
}
