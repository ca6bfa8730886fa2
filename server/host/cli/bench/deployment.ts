// Derives addresses and credentials from the command line and the configuration.

import { dirname, resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import { badArgument } from '../../../../shared/operations/error.ts'
import { hostAndPort, isLoopback } from '../../../foundation/base/addresses.ts'
import { fromByteString } from '../../../foundation/base/byte-string.ts'
import { systemClock } from '../../../foundation/base/clock.ts'
import { issuersOf } from '../../../foundation/config/issuers.ts'
import type { Settings } from '../../../foundation/config/settings.ts'
import { mintToken } from '../../../access/token/mint.ts'
import { parseUpstream } from '../../../fleet/upstream/address.ts'
import type { Node } from '../../../fleet/upstream/node.ts'
import {
  readPasswordFile,
  upstreamCredentials,
  upstreamTls,
  type UpstreamTls,
} from '../../../fleet/upstream/settings.ts'
import { readConfig, type Configuration } from '../configuration.ts'
import { hasDevKey } from '../dev-profile.ts'
import { BACKEND_PASSWORD } from '../starter/init.ts'
import { localHost, localTls } from '../local-server.ts'
import type { Invocation } from '../remote/arguments.ts'
import { findTarget, type Target } from '../remote/target.ts'
import { signerOf } from '../token/token.ts'
import { failure } from './failures.ts'
import type { Load, Options } from './options.ts'

/** A WebSocket endpoint. */
export interface Endpoint {
  readonly url: string
  readonly node: Node
  readonly tls: UpstreamTls | undefined
}

/** The source of the clients' tokens. */
interface Tokens {
  readonly tokenFor: (sub: string, channel: string) => Promise<string>
  /** The ACL user that bounds them, if it is known. */
  readonly ceiling?: string | undefined
}

/** The servers under test. */
export interface Deployment extends Tokens {
  readonly config: Settings
  readonly endpoints: readonly Endpoint[]
  readonly gateway: Target
  /** Set if publishes bypass the gateway. */
  readonly upstream: Target | undefined
  /** Where `respcast init` would have written the password of `backend`. */
  readonly backendPasswordFile: string | undefined
}

/** A token must also last while the other clients connect. */
const CONNECTING_SECONDS = 3_600

/** Reads files, but neither writes nor connects. @throws {BackendError | RespcastError} */
export function findDeployment(
  invocation: Invocation,
  options: Options,
  load: Load,
  report: (note: string) => void,
): Deployment {
  const gateway = findTarget(invocation, report)
  const configuration = readConfig(gateway.argv, undefined, true)
  const { config } = configuration
  const [file = '--'] = gateway.argv
  const urls = options.url?.split(',') ?? [configuredUrl(config, options.httpPort)]
  return {
    config,
    gateway,
    endpoints: urls.map((url) => endpointOf(url, config)),
    upstream: options.publishTo === undefined ? undefined : upstreamAt(options.publishTo, config),
    backendPasswordFile: file.startsWith('--')
      ? undefined
      : resolve(process.cwd(), dirname(file), BACKEND_PASSWORD),
    ...(options.tokenFile === undefined
      ? mintedTokens(configuration, load)
      : givenToken(options.tokenFile)),
  }
}

function configuredUrl(config: Settings, port = config.integer('http-port')): string {
  if (port === 0) throw badArgument('url', 'is required, because http-port is 0')
  const address = hostAndPort(localHost(config.list('http-bind')), port)
  return `${config.boolean('http-tls') ? 'wss' : 'ws'}://${address}`
}

/** Errors do not repeat the text, which may hold a secret. */
function endpointOf(text: string, config: Settings): Endpoint {
  if (!/^(ws|http)s?:\/\//.test(text) || !URL.canParse(text))
    throw badArgument(
      'url',
      'must be a URL such as wss://push.example.com, or an existing configuration file',
    )
  const url = new URL(text.replace(/^http/, 'ws'))
  if (url.href !== url.origin + url.pathname)
    throw badArgument('url', 'must not contain a login, a query or a fragment')
  if (url.pathname === '/') url.pathname = config.text('ws-path')
  const host = url.hostname.replaceAll(/[[\]]/g, '')
  const isTls = url.protocol === 'wss:'
  const node = { host, port: Number(url.port || (isTls ? 443 : 80)) }
  if (!isTls) return { url: url.href, node, tls: undefined }
  const isLocal =
    isLoopback(host) || ['localhost', localHost(config.list('http-bind'))].includes(host)
  const trust = isLocal && config.boolean('http-tls') ? localTls(config) : undefined
  // All clients share one context, which is expensive to create.
  const tls = { servername: trust?.servername, secureContext: createSecureContext(trust) }
  return { url: url.href, node, tls }
}

function upstreamAt(text: string, config: Settings): Target {
  const url = text === 'upstream' ? config.text('upstream') : text
  if (url === '')
    throw badArgument(
      '--publish-to',
      'needs a redis:// URL, because the configuration has no upstream',
    )
  const address = parseUpstream(url)
  if (typeof address === 'string')
    throw badArgument('--publish-to', `must be the word upstream or a URL: ${address}`)
  if (address.kind === 'sentinel')
    throw badArgument('--publish-to', "does not query Sentinel: pass the master's redis:// URL")
  const { user = 'default', password = '' } = upstreamCredentials(config) ?? {}
  return {
    node: address.nodes[0] as Node,
    tls: address.tls ? upstreamTls(config) : undefined,
    user: fromByteString(user),
    password: Buffer.from(password, 'latin1'),
  }
}

function givenToken(path: string): Tokens {
  const token = readPasswordFile('--token-file', resolve(process.cwd(), path))
  if (!/^[\w.-]+$/.test(token)) throw badArgument('--token-file', 'must contain only a token')
  return { tokenFor: () => Promise.resolve(token) }
}

function mintedTokens({ config, dev }: Configuration, { duration }: Load): Tokens {
  const signer = signerOf(config, undefined)
  if (typeof signer === 'string' || (dev && !hasDevKey(process.cwd()))) {
    const remedy = dev
      ? "Run this in the server's folder, pass its configuration file"
      : 'Pass a configuration file with jwt-secret-file'
    throw failure(
      'ERR_CONFIG',
      `no secret to mint the clients' tokens with. ${remedy}, or pass --token-file with a token that may subscribe to bench:*`,
    )
  }
  const issuer = issuersOf(config).find((each) => fromByteString(each.issuer) === signer.iss)
  const lifetimeSeconds = Math.min(
    duration + CONNECTING_SECONDS,
    issuer?.maxLifetimeSeconds ?? Infinity,
  )
  if (lifetimeSeconds <= duration)
    throw badArgument('--duration', `must be shorter than jwt-max-lifetime (${lifetimeSeconds} s)`)
  return {
    ceiling: issuer?.ceiling,
    tokenFor: (sub, channel) =>
      mintToken(
        signer.secret,
        { ...signer, sub, lifetimeSeconds, grants: { subscribe: [channel] } },
        systemClock,
      ),
  }
}
