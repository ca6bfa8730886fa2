import { isError, type RespValue } from '../../../shared/protocol/resp/types.ts'
import { shown } from '../../foundation/base/log.ts'
import type { Argument } from './command-buffer.ts'
import { nodeText, type Node } from './node.ts'
import { authOf } from './reauthentication.ts'
import {
  fieldsOf,
  infoFields,
  isDenied,
  isTransient,
  isUnavailable,
  withRemedy,
} from './replies.ts'
import type { Credentials } from './settings.ts'

/** Facts about a node: from HELLO and INFO. */
export interface NodeFacts {
  readonly node: Node
  /** `master` or `replica`. */
  readonly role: string
  /** `standalone`, `sentinel` or `cluster`. */
  readonly mode: string
  readonly version: string
  /** Fields of INFO. */
  readonly info: ReadonlyMap<string, string>
}

/** The names of the directives that a login comes from. */
export interface LoginDirectives {
  readonly user: string
  readonly password: string
}

/** The reply to CLIENT SETINFO is ignored: servers before 7.2 do not know it. */
export function handshakeCommands(
  clientName: string,
  credentials: Credentials | undefined,
  database?: number,
): Argument[][] {
  return [
    ['HELLO', '3', ...(credentials ? authOf(credentials) : []), 'SETNAME', clientName],
    ['CLIENT', 'SETINFO', 'LIB-NAME', 'respcast'],
    ['INFO'],
    ...(database === undefined ? [] : [['SELECT', `${database}`]]),
  ]
}

/** Reads the replies to {@link handshakeCommands} so far. @returns A problem, the node's facts, or undefined if more are needed. */
export function readHandshake(
  [hello, , info, selected]: readonly RespValue[],
  node: Node,
  login: LoginDirectives,
  database?: number,
): string | (NodeFacts & { readonly hasInfo: boolean }) | undefined {
  if (hello === undefined) return undefined
  if (isError(hello)) return explainHello(hello.message, node, login)
  if (info === undefined || (database !== undefined && selected === undefined)) return undefined
  if (selected && isError(selected))
    return explainRejection(`SELECT ${database}`, selected.message, node)
  if (isError(info) && !isUnavailable(info.message)) return explainInfo(info.message, node, login)
  return { ...factsOf(node, hello, info), hasInfo: !isError(info) }
}

function explainInfo(message: string, node: Node, login: LoginDirectives): string {
  if (!isDenied(message)) return explainRejection('INFO', message, node)
  return `${login.user}: ${nodeText(node)} rejected INFO (${shown(message)}): grant this user +info`
}

/** Explains a handshake error that is not about the login. */
function explainRejection(command: string, message: string, node: Node): string {
  const what = isTransient(message) ? 'is not ready' : `rejected ${command}`
  return withRemedy(`upstream: ${nodeText(node)} ${what}: ${shown(message)}`, message)
}

/** Why HELLO was refused, with the remedy. */
function explainHello(message: string, node: Node, login: LoginDirectives): string {
  const address = nodeText(node)
  const text = shown(message)
  const code = message.split(' ', 1)[0]
  switch (code) {
    case 'WRONGPASS':
      return `${login.password}: ${address} rejected the username or password: check ${login.user} and the password${login.password.endsWith('-file') ? ' file' : ''}`
    case 'NOAUTH':
      return `${login.password}: ${address} requires a password: set it, and ${login.user} for a user other than default`
    case 'NOPROTO':
      return `upstream: ${address} does not support RESP3 (${text}): Redis 7.0 or later, or Valkey, is required`
    case 'NOPERM':
      return `${login.user}: ${address} denied HELLO (${text}): grant this user +hello`
    default:
      if (/unknown command/i.test(message)) {
        return `upstream: ${address} supports only RESP2: Redis 7.0 or later, or Valkey, is required`
      }
      return explainRejection('HELLO', message, node)
  }
}

export function noTls(node: Node): string {
  return `upstream: ${nodeText(node)} did not complete the TLS handshake: use its TLS port, or the redis scheme instead of rediss. A TLS port also fails like this at maxclients`
}

/** Why a connection failed; where TLS is the reason, with the remedy. */
export function explainFailure({ code = '', message }: NodeJS.ErrnoException, node: Node): string {
  const address = nodeText(node)
  switch (code) {
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
      return noTls(node)
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
      return `upstream-tls-ca-cert-file: the certificate of ${address} is signed by an untrusted CA (${code}): set this directive to the certificate of that CA, or set upstream-tls-verify no if your provider has none`
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `upstream-tls-server-name: the certificate of ${address} does not match the hostname: set this directive to a name in the certificate`
    case 'CERT_HAS_EXPIRED':
    case 'CERT_NOT_YET_VALID':
      return `upstream: the certificate of ${address} has expired or is not yet valid (${code}): renew it on the upstream`
    case 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED':
    case 'ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE':
    case 'ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE':
    case 'ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN':
    case 'ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED':
    case 'ERR_SSL_TLSV1_ALERT_UNKNOWN_CA':
      return `upstream-tls-cert-file: ${address} requires a trusted client certificate (${code}): set it, and upstream-tls-key-file`
    case 'ECONNREFUSED':
      return `upstream: ${address}: ${code}; check the port, and that the server is running`
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return `upstream: ${address}: ${code}; check the hostname and DNS`
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return `upstream: ${address}: ${code}; check routes and firewalls`
    default:
      return `upstream: ${address}: ${code || message}`
  }
}

function factsOf(node: Node, hello: RespValue, info: RespValue): NodeFacts {
  const fields = fieldsOf(hello)
  const lines = infoFields(info)
  return {
    node,
    role: fields.get('role') ?? lines.get('role') ?? '',
    mode: fields.get('mode') ?? lines.get('redis_mode') ?? '',
    version: fields.get('version') ?? lines.get('redis_version') ?? '',
    info: lines,
  }
}
