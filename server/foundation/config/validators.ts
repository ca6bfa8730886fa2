import { compileGlob } from '../../../shared/base/glob.ts'
import { ANY_ORIGIN, originRules, SAME_ORIGIN } from './origins.ts'
import { shown } from '../base/log.ts'
import { MAX_HISTORY_RULES } from './history-rules.ts'
import { issuersOf } from './issuers.ts'
import { isAdminExposed, servesTheWorld, tlsListeners, type AuthDirective } from './listeners.ts'
import { readMetricsToken } from './metrics-token.ts'
import { MAX_PRESENCE_RULES } from './tables/presence.ts'
import type { Config } from './store.ts'
import { addWorkerValidator } from './workers.ts'

const AUTH: readonly AuthDirective[] = [
  'tls-auth-clients',
  'http-tls-auth-clients',
  'admin-tls-auth-clients',
]

/** Refusals that concern several directives; they hold at start and at every CONFIG SET. */
export function addValidators(config: Config): void {
  addWorkerValidator(config)
  config.addValidator(
    ['acl-pubsub-default', 'http-bind', 'http-port', 'allow-public-allchannels'],
    (settings) => {
      if (!servesTheWorld(settings) || settings.boolean('allow-public-allchannels'))
        return undefined
      if (settings.choice('acl-pubsub-default') !== 'allchannels') return undefined
      return (
        'acl-pubsub-default allchannels lets any token without channel permissions subscribe to every channel, and http-bind ' +
        'listens on a public interface; set acl-pubsub-default resetchannels, or allow-public-allchannels yes'
      )
    },
  )
  config.addValidator(['http-bind', 'jwt-issuer', 'ws-allowed-origins'], (settings) => {
    if (!servesTheWorld(settings)) return undefined
    if (issuersOf(settings).length === 0) {
      return 'http-bind listens on a public interface without a token issuer; set jwt-issuer, jwt-audience and a key source'
    }
    if (settings.list('ws-allowed-origins').length > 0) return undefined
    return (
      'http-bind listens on a public interface without ws-allowed-origins; list the origins of your pages, for example ' +
      'ws-allowed-origins https://app.example.com'
    )
  })
  config.addValidator(['ws-token-cookie', 'ws-allowed-origins'], (settings) => {
    if (settings.text('ws-token-cookie') === '') return undefined
    const origins = settings.list('ws-allowed-origins')
    const rules = originRules(origins)
    if (
      rules.length > 0 &&
      rules.every(({ origin }) => origin !== ANY_ORIGIN && origin !== SAME_ORIGIN)
    )
      return undefined
    return (
      'browsers send cookies with cross-site WebSocket requests, so ws-token-cookie requires ws-allowed-origins ' +
      'with the exact origins of your pages, and without * or self'
    )
  })
  config.addValidator(['history', 'upstream', 'upstream-control'], (settings) => {
    const { length } = settings.lines('history')
    if (length > MAX_HISTORY_RULES) {
      return `there are ${length} history rules, and the limit is ${MAX_HISTORY_RULES}`
    }
    if (length === 0 || settings.text('upstream') === '') return undefined
    if (!settings.boolean('upstream-control')) {
      return 'history with an upstream requires upstream-control yes'
    }
    const [open] =
      settings.lines('history').find(([glob = '']) => compileGlob(glob).literalHead === '') ?? []
    if (open === undefined) return undefined
    return `history pattern '${shown(open)}' must begin with literal text, as in room:*, or the recorders would receive every message of the upstream`
  })
  config.addValidator(['presence', 'upstream', 'upstream-control', 'notify-events'], (settings) => {
    const { length } = settings.lines('presence')
    if (length > MAX_PRESENCE_RULES) {
      return `there are ${length} presence rules, and the limit is ${MAX_PRESENCE_RULES}`
    }
    if (length === 0) {
      const needy = settings
        .list('notify-events')
        .find((name) => name === 'members' || name === 'occupancy')
      return needy && `notify-events ${needy} requires a presence rule, as in: presence room:*`
    }
    if (settings.text('upstream') === '' || settings.boolean('upstream-control')) return undefined
    return 'presence with an upstream requires upstream-control yes'
  })
  config.addValidator(
    ['outbox', 'upstream', 'upstream-control', 'upstream-control-loss'],
    (settings) => {
      if (settings.text('outbox') === '' || settings.text('upstream') === '') return undefined
      if (
        settings.boolean('upstream-control') &&
        settings.choice('upstream-control-loss') === 'closed'
      )
        return undefined
      return 'outbox requires upstream-control yes and upstream-control-loss closed, or another gateway could deliver to a revoked reader'
    },
  )
  config.addValidator(['aclfile', 'user'], (settings) => {
    if (settings.text('aclfile') === '' || settings.lines('user').length === 0) return undefined
    return 'aclfile and user lines cannot be combined; move the user lines to the aclfile'
  })
  config.addValidator(['tls-port', 'http-tls', 'tls-cert-file', 'tls-key-file'], (settings) => {
    if (tlsListeners(settings).length === 0) return undefined
    if (settings.text('tls-cert-file') !== '' && settings.text('tls-key-file') !== '') {
      return undefined
    }
    return 'TLS requires tls-cert-file and tls-key-file'
  })
  config.addValidator(['metrics-token', 'metrics-token-file'], (settings) => {
    try {
      readMetricsToken(settings)
      return undefined
    } catch (error) {
      return (error as Error).message
    }
  })
  config.addValidator(['admin-bind', 'admin-port', 'http-tls', 'admin-insecure'], (settings) => {
    if (!isAdminExposed(settings)) return undefined
    if (settings.boolean('http-tls') || settings.boolean('admin-insecure')) return undefined
    return (
      'admin-bind listens on a public interface without TLS, which exposes admin passwords; set http-tls yes, ' +
      'or admin-insecure yes on a trusted network'
    )
  })
  config.addValidator(['proxy-protocol', 'trusted-proxies'], (settings) => {
    if (!settings.boolean('proxy-protocol')) return undefined
    if (settings.list('trusted-proxies').length > 0) return undefined
    return (
      'proxy-protocol yes accepts only trusted proxies, but trusted-proxies is empty; set it to your proxy ' +
      'addresses, for example trusted-proxies 10.0.0.0/24'
    )
  })
  config.addValidator(
    [...AUTH, 'tls-ca-cert-file', 'tls-ca-cert-dir', 'tls-port', 'http-tls'],
    (settings) => {
      if (settings.text('tls-ca-cert-file') !== '' || settings.text('tls-ca-cert-dir') !== '') {
        return undefined
      }
      const auth = tlsListeners(settings).find((name) => settings.choice(name) !== 'no')
      if (auth === undefined) return undefined
      return (
        `${auth} ${settings.choice(auth)} requires a CA to verify client certificates; set ` +
        `tls-ca-cert-file or tls-ca-cert-dir, or ${auth} no to disable client certificates`
      )
    },
  )
}
