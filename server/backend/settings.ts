import { utf8ByteString } from '../../shared/base/bytes.ts'
import { HOOK_SECRET_RULE, hookKeysOf } from '../../shared/protocol/hook/secret.ts'
import { optionNames } from '../../shared/base/options.ts'
import { BackendError } from '../../shared/operations/error.ts'
import { badSetting, checkOptions, type OptionKinds } from './checks.ts'
import type { SigningSettings } from './token.ts'

/** Below the defaults of `admin-max-connections` and `http-connection-rate-per-ip`. */
const DEFAULT_CONCURRENCY = 32
const DEFAULT_TIMEOUT_MS = 5_000

/** The issuer, key and limits of `token` and `tokenRoute`. */
export type JwtOptions = {
  readonly [Name in keyof SigningSettings]?: SigningSettings[Name] | undefined
}

/** Options of `createBackend`. One that is absent comes from the environment, when it is first needed. */
export interface BackendOptions {
  /** The server's HTTP or admin listener, or those of several gateways. Default: `RESPCAST_URL`. */
  readonly url?: string | URL | readonly (string | URL)[] | undefined
  /** An ACL user. Default: `RESPCAST_USERNAME`, or `backend`. */
  readonly username?: string | undefined
  /** Default: `RESPCAST_PASSWORD`. */
  readonly password?: string | undefined
  /** The time limit of a call with its retries. An operation that waits gets its wait on top while the server responds. Default: 5000. */
  readonly timeoutMs?: number | undefined
  /** The requests in flight, above which further ones are queued. Revocations have as many again. Default: 32. */
  readonly concurrency?: number | undefined
  /** Concurrent publishes share requests. Turn it off if each needs its own, as for its trace context. Default: true. */
  readonly autoBatch?: boolean | undefined
  /** For `token`. Defaults: `RESPCAST_JWT_SECRET`, `RESPCAST_JWT_ISSUER` and `RESPCAST_JWT_AUDIENCE`. */
  readonly jwt?: JwtOptions | undefined
  /** For `hook`: the content of `publish-hook-secret-file`. Default: `RESPCAST_HOOK_SECRET`. */
  readonly hookSecret?: string | undefined
  /** Replaces `process.env`, as on workerd. */
  readonly env?: object | undefined
  /** Replaces the global `fetch`. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined
}

const OPTIONS: OptionKinds<BackendOptions & { channels: unknown }> = {
  url: 'checked at use',
  username: 'a string',
  password: 'a string',
  timeoutMs: 'a positive number',
  concurrency: 'a positive number',
  autoBatch: 'a boolean',
  jwt: 'an object',
  hookSecret: 'a string',
  env: 'an object',
  fetch: 'a function',
  channels: 'checked at use',
}

const JWT_OPTIONS: OptionKinds<JwtOptions> = {
  secret: 'checked at use',
  privateKey: 'checked at use',
  issuer: 'a string',
  audience: 'checked at use',
  algorithm: 'a string',
  kid: 'a string',
  claim: 'a string',
  lifetimeSeconds: 'a positive number',
  maxLifetimeSeconds: 'a positive number',
  maxTokenBytes: 'a positive number',
  countClaimArrays: 'a boolean',
}

/** The settings of requests. */
export interface Connection {
  /** Without a trailing slash. */
  readonly urls: readonly string[]
  readonly authorization: string
  readonly timeoutMs: number
  /** The name of that limit in errors, if the user can set it. */
  readonly timeoutOption: string | undefined
  readonly concurrency: number
  readonly autoBatch: boolean
  readonly fetch: NonNullable<BackendOptions['fetch']>
}

/** Checks the names and kinds of the options, without reading the environment. @throws {BackendError} `CONFIG`, as all functions here. */
export function checkSettings(options: BackendOptions): void {
  checkOptions(options, OPTIONS, badSetting)
  checkOptions(options.jwt ?? {}, JWT_OPTIONS, (name, problem) =>
    badSetting(`jwt.${name}`, problem),
  )
}

/** Reads the settings of the operations. */
export function connectionOf(options: BackendOptions): Connection {
  const listed = [options.url ?? required(options, 'url', 'RESPCAST_URL')].flat().join(',')
  const urls = [
    ...new Set(
      listed
        .trim()
        .split(/[\s,]+/)
        .map(baseOf),
    ),
  ]
  const username = (options.username ?? variable(options, 'RESPCAST_USERNAME') ?? 'backend').trim()
  if (username.includes(':')) throw badSetting('username', 'cannot contain a colon in HTTP Basic')
  const password = withoutLineEnds(
    options.password ?? required(options, 'password', 'RESPCAST_PASSWORD'),
  )
  return {
    urls,
    authorization: `Basic ${btoa(utf8ByteString(`${username}:${password}`))}`,
    timeoutMs: options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
    timeoutOption: 'timeoutMs',
    concurrency: options.concurrency ?? DEFAULT_CONCURRENCY,
    autoBatch: options.autoBatch ?? true,
    fetch: options.fetch ?? ((url, init) => fetch(url, init)),
  }
}

/** Reads the settings of `token`. The issuer and audience default to those of `respcast init`. */
export function signingOf(options: BackendOptions): SigningSettings {
  const { jwt = {} } = options
  return {
    ...Object.fromEntries(optionNames(jwt).map((name) => [name, jwt[name as keyof JwtOptions]])),
    ...(jwt.privateKey === undefined && {
      secret: jwt.secret ?? required(options, 'jwt.secret', 'RESPCAST_JWT_SECRET'),
    }),
    issuer: jwt.issuer ?? variable(options, 'RESPCAST_JWT_ISSUER') ?? 'respcast',
    audience: jwt.audience ?? variable(options, 'RESPCAST_JWT_AUDIENCE') ?? 'respcast',
  }
}

/** Reads the keys of `hook`: at least one. */
export function signatureKeysOf(options: BackendOptions): Uint8Array[] {
  const keys = hookKeysOf(
    options.hookSecret ?? required(options, 'hookSecret', 'RESPCAST_HOOK_SECRET'),
  )
  if (keys) return keys
  throw badSetting('hookSecret (RESPCAST_HOOK_SECRET)', `must be ${HOOK_SECRET_RULE}`)
}

/** Its errors do not repeat the text, which may hold a password. */
function baseOf(text: string): string {
  const name = 'url (RESPCAST_URL)'
  if (!/^(http|ws)s?:\/\//i.test(text) || !URL.canParse(text)) {
    throw badSetting(
      name,
      'must be the URL of the HTTP or admin listener, such as http://127.0.0.1:8080',
    )
  }
  if (/[@?#]/.test(text))
    throw badSetting(
      name,
      'cannot have credentials, a query or a fragment. Use the options username and password',
    )
  const { origin, pathname } = new URL(text.replace(/^ws/i, 'http'))
  const path = pathname.replace(/\/+$/, '')
  return origin + (/^ws/i.test(text) ? path.replace(/\/ws$/, '') : path)
}

function required(options: BackendOptions, option: string, name: string): string {
  const value = variable(options, name)
  if (value !== undefined) return value
  throw badSetting(
    option,
    `is missing: pass it to createBackend(), or set ${name}, as with node --env-file=backend.env`,
  )
}

function variable({ env }: BackendOptions, name: string): string | undefined {
  const found = env ? (env as Record<string, unknown>)[name] : ofProcess(name)
  if (found === undefined) return undefined
  if (typeof found !== 'string') throw badSetting(name, 'must be a string')
  const value = withoutLineEnds(found)
  // Otherwise only the browsers' failed logins would show a secret that was pasted wrongly.
  if (/^\s|\s$|^(["']).*\1$/s.test(value)) {
    // The cause is for the command line, which has no options.
    const cause = badSetting(name, 'has quotes or white space around it. Remove them')
    const message = `${cause.message}, or pass the value as an option if they belong to it`
    throw new BackendError({ ...cause.toJSON(), message }, { cause })
  }
  return value || undefined
}

function ofProcess(name: string): unknown {
  try {
    return (globalThis as { process?: { env: Record<string, unknown> } }).process?.env[name]
  } catch {
    // Deno without --allow-env.
    return undefined
  }
}

/** A shell that sources a file with CRLF keeps the CR. */
function withoutLineEnds(text: string): string {
  return text.replace(/[\r\n]+$/, '')
}
