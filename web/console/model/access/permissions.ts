import { signal } from '@preact/signals'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Command } from '../commands.ts'
import { listOf, textOf } from '../reply.ts'

/** Commands of the console whose second word is part of their name. */
const CONTAINERS: ReadonlySet<string> = new Set([
  'acl',
  'client',
  'config',
  'presence',
  'pubsub',
  'respcast',
  'token',
])

const DENIED_BY_ARGUMENT =
  /^(?:s?publish|xtrim|xdel|presence\|.*|respcast\|messages|token\|revoke)$/

/** A command that was not sent, since the user is known not to be allowed to run it. */
export class DeniedError extends Error {
  override readonly name = 'DeniedError'
}

/** The name of a command in ACL rules: `publish`, `client|kill`. */
export function aclName([name = '', second]: readonly string[] | Command): string {
  const first = name.toLowerCase()
  return CONTAINERS.has(first) && typeof second === 'string'
    ? `${first}|${second.toLowerCase()}`
    : first
}

/** Reads the reply of RESPCAST DENIED. */
export function readDenied(reply: RespValue): ReadonlySet<string> {
  return new Set(listOf(reply).map((name) => textOf(name)))
}

/** The commands that the operator is known not to be allowed to run. The server alone enforces them. */
export class Permissions {
  readonly #user: string
  readonly #denied = signal<ReadonlySet<string>>(new Set())

  constructor(user: string) {
    this.#user = user
  }

  /** The reason why a command, named as in ACL rules, may not be run; undefined if none is known. */
  whyNot(name: string): string | undefined {
    return this.#denied.value.has(name)
      ? `User ${this.#user} has no permission to run '${name}'`
      : undefined
  }

  replace(denied: ReadonlySet<string>): void {
    if ([...denied].join() !== [...this.#denied.peek()].join()) this.#denied.value = denied
  }

  /** Learns from a NOPERM, unless that may have been about an argument: the channel, or the kind of revocation. */
  noteRefusal(name: string): void {
    if (DENIED_BY_ARGUMENT.test(name)) return
    this.replace(new Set([...this.#denied.peek(), name]))
  }
}
