import { BackendError } from '../../../../shared/operations/error.ts'
import {
  isCommandDenied,
  TOO_MANY_CONNECTIONS,
  TOO_MANY_UNAUTHENTICATED,
} from '../../../../shared/protocol/texts.ts'

/** An error that ends the run. */
export function failure(code: string, message: string): BackendError {
  return new BackendError({ code, message, retry: false })
}

/** The advice to lift a limit. */
export function lift(directive: string): string {
  return `For the test, run CONFIG SET ${directive} 0 at each gateway, and restore it afterwards.`
}

/** Why a client cannot connect or was disconnected. The first match applies. */
const CAUSES: readonly (readonly [cause: RegExp, code: string, advice: string])[] = [
  [
    /response: 429/,
    'LIMIT',
    `The bottleneck is the per-address limit ws-max-connections-per-ip, or that of a proxy. ${lift('ws-max-connections-per-ip')}`,
  ],
  [
    new RegExp(TOO_MANY_CONNECTIONS),
    'LIMIT',
    `The bottleneck is the per-user limit ws-max-connections-per-user. ${lift('ws-max-connections-per-user')}`,
  ],
  [
    new RegExp(TOO_MANY_UNAUTHENTICATED),
    'LIMIT',
    'Raise ws-max-unauthenticated-per-ip, ws-max-unauthenticated or maxclients.',
  ],
  [
    /response: 503/,
    'LIMIT',
    "The server is full or draining. Check maxclients and the server's open-file limit.",
  ],
  [
    /E[MN]FILE/,
    'LIMIT',
    "The bottleneck is the generator's open-file limit. Raise ulimit -n above --clients.",
  ],
  [
    /EADDRNOTAVAIL|EADDRINUSE/,
    'LIMIT',
    'The generator is out of local ports. Widen net.ipv4.ip_local_port_range, or use more URLs or machines.',
  ],
  [
    /^4450/,
    'LIMIT',
    'The generator or the network read too slowly for client-output-buffer-limit.',
  ],
  [
    /^4401|^WRONGPASS/,
    'WRONGPASS',
    "Pass this server's configuration file, or --token-file with a token that it accepts.",
  ],
  [
    /CERT|SIGNATURE/,
    'UNREACHABLE',
    "Use a name of the server's certificate, and set NODE_EXTRA_CA_CERTS to trust a private CA.",
  ],
  [/response: [234]/, 'UNREACHABLE', "The URL must end in the server's ws-path."],
  [/ECONNREFUSED/, 'UNREACHABLE', 'Start the server, or pass its URL or configuration file.'],
  [
    /ECONNRESET|EPROTO|ERR_SSL|HPE_/,
    'UNREACHABLE',
    'Check the port, and whether it needs ws:// or wss://.',
  ],
]

/** Adds an error code and any known remedy to the cause of a client's failure. */
export function explain(cause: string): { readonly code: string; readonly text: string } {
  const [, code = 'UNREACHABLE', advice = ''] =
    CAUSES.find(([pattern]) => pattern.test(cause)) ?? []
  return { code, text: `${cause}. ${advice}`.trimEnd() }
}

/** The ACL rules that a NOPERM asks for. It names one kind only, because a user with `allchannels` rejects a further pattern. */
export function missingRules(error: string, glob: string, commands: string): string {
  return isCommandDenied(error) ? commands : `'&${glob}'`
}
