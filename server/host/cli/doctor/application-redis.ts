import { BackendError } from '../../../../shared/operations/error.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { loadConfig } from '../../../foundation/config/load.ts'
import { Config } from '../../../foundation/config/store.ts'
import { upstreamCredentials, upstreamOf, upstreamTls } from '../../../fleet/upstream/settings.ts'
import { variable, type Target } from '../remote/target.ts'

/** The variables with the login and the TLS files of a gateway's upstream. */
const OF_UPSTREAM = /^RESPCAST_CONF_UPSTREAM(_(USER|PASSWORD|TLS).*)?$/

/** The Redis in `REDIS_URL`, read as a gateway reads it. Any node of a Cluster gets all messages. */
export function applicationRedis(): Target | BackendError {
  const url = variable('REDIS_URL')
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => OF_UPSTREAM.test(name))),
    ...(url && { RESPCAST_CONF_UPSTREAM: url }),
  }
  try {
    const config = new Config(loadConfig({ argv: [], env, cwd: process.cwd() }))
    const address = upstreamOf(config)
    const [node] = address?.nodes ?? []
    if (!address || !node) return unusable('REDIS_URL is not set')
    if (address.kind === 'sentinel') return unusable('REDIS_URL names sentinels, not the primary')
    const { user = 'default', password = '' } = upstreamCredentials(config) ?? {}
    const tls = address.tls ? upstreamTls(config) : undefined
    return { node, tls, user, password: Buffer.from(password, 'latin1') }
  } catch (error) {
    if (!(error instanceof RespcastError)) throw error
    return unusable(`REDIS_URL cannot be used as the upstream: ${error.message}`)
  }
}

function unusable(message: string): BackendError {
  return new BackendError({ code: 'CONFIG', message, retry: false })
}
