import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { BackendError } from '../../../../shared/operations/error.ts'
import { isTooLargeBeforeLogin } from '../../../../shared/protocol/texts.ts'
import { findTextMistake } from '../../../foundation/base/text-mistakes.ts'
import { CONFIGURATION } from '../starter/init.ts'
import type { Api } from './api.ts'
import type { Invocation } from './arguments.ts'
import { loginOf, noLogin, passwordAdvice, TOKEN_ADVICE } from './credentials.ts'
import { findTarget, type Target } from './target.ts'
import type { Remote } from './url.ts'
import type { WebSocketTarget } from './websocket.ts'

/** Where a command acts. It remembers the login that it hands out, to advise on a rejection. */
export class Destination {
  /** Undefined for RESP. */
  readonly remote: Remote | undefined
  /** Undefined until the command connects. */
  advise: ((error: BackendError) => string[]) | undefined
  readonly #invocation: Invocation
  readonly #report: (note: string) => void

  constructor(invocation: Invocation, remote: Remote | undefined, report: (note: string) => void) {
    this.remote = remote
    this.#invocation = invocation
    this.#report = report
  }

  /** The remedy for a failure at `RESPCAST_URL`, if the user may have meant this folder's server. */
  get alternative(): string[] {
    return this.remote &&
      this.#invocation.url === undefined &&
      existsSync(resolve(process.cwd(), CONFIGURATION))
      ? [`To use this folder's server instead of RESPCAST_URL, pass ${CONFIGURATION}.`]
      : []
  }

  resp(): Target {
    const target = findTarget(this.#invocation, this.#report)
    this.advise = (error) => respAdvice(error, target)
    return target
  }

  api(remote: Remote): Api {
    const login = loginOf(remote, this.#invocation)
    if (login === undefined) throw noLogin(remote)
    this.#announce(`${remote.urls.join(', ')} as ${login.username}`, passwordAdvice(remote, login))
    return { url: remote.urls, ...login }
  }

  /** Without a token it uses the password, which an admin listener or `ws-password-auth` accepts. */
  webSocket(remote: Remote, token: string | undefined): WebSocketTarget {
    const url = remote.webSocketUrl
    if (token !== undefined) {
      this.#announce(
        `${url} with a token`,
        TOKEN_ADVICE,
        'To see why a token cannot use this channel, run: respcast doctor <channel>',
      )
      return { url, user: 'jwt', password: token }
    }
    const login = loginOf(remote, this.#invocation)
    if (login === undefined) throw noLogin(remote, 'RESPCAST_JWT_SECRET')
    this.#announce(
      `${url} as ${login.username}`,
      remote.isAdmin
        ? passwordAdvice(remote, login)
        : `Set RESPCAST_JWT_SECRET for a public listener. For an admin listener, check ${login.source}.`,
    )
    return { url, user: login.username, password: login.password }
  }

  #announce(where: string, loginAdvice: string, ...denialAdvice: string[]): void {
    this.#report(`using ${where}`)
    this.advise = ({ code }) =>
      code === 'WRONGPASS' ? [loginAdvice] : code === 'NOPERM' ? denialAdvice : []
  }
}

function respAdvice({ code, message }: BackendError, { password }: Target): string[] {
  if (code === 'NOAUTH' || isTooLargeBeforeLogin(`${code} ${message}`))
    return ['Log in with --user <name> --password-file <path>.']
  const mistake = code === 'WRONGPASS' ? findTextMistake(password) : undefined
  return mistake === undefined ? [] : [`The password ${mistake}.`]
}
