import { bindAddress } from '../../../foundation/base/addresses.ts'
import { ConfigError } from '../../../foundation/config/parse.ts'
import type { Settings } from '../../../foundation/config/settings.ts'

const LISTENERS = [
  ['port', 'bind'],
  ['tls-port', 'bind'],
  ['http-port', 'http-bind'],
  ['admin-port', 'admin-bind'],
] as const

/** Finds listeners that would take the same port at one address. */
export function portCollisions(settings: Settings): ConfigError[] {
  const listeners = LISTENERS.map(([name, bind]) => ({
    name,
    port: settings.integer(name),
    hosts: settings
      .list(bind)
      .map((text) => bindAddress(text === 'localhost' ? '127.0.0.1' : text).host),
  }))
  return listeners.flatMap(({ name, port, hosts }, at) => {
    const other = listeners
      .slice(0, at)
      .find(
        (each) =>
          each.port === port &&
          each.hosts.some((a) => hosts.some((b) => covers(a, b) || covers(b, a))),
      )
    if (port === 0 || other === undefined) return []
    const reason = `${other.name} (${settings.source(other.name).where}) is the same port`
    const remedy =
      name === 'admin-port'
        ? 'Choose another, or 0. For a single port, see respcast --platform.'
        : 'Choose another, or 0.'
    return new ConfigError(settings.source(name).where, `${name} ${port}`, name, reason, remedy, [
      other.name,
    ])
  })
}

/** Other systems than Linux let a specific address share its port with the wildcard. */
function covers(host: string, other: string): boolean {
  return (
    host === other ||
    (process.platform === 'linux' && host === (other.includes(':') ? '::' : '0.0.0.0'))
  )
}
