import { randomBytes } from 'node:crypto'
import { hashPassword } from '../../access/acl/password.ts'
import { RespcastError } from '../../foundation/base/errors.ts'
import { loadConfig } from '../../foundation/config/load.ts'
import type { Settings } from '../../foundation/config/settings.ts'
import { Config } from '../../foundation/config/store.ts'
import { quoteWord } from '../../../shared/base/words.ts'
import { parseUpstream } from '../../fleet/upstream/address.ts'
import { COMMANDS, CONTROL_COMMANDS, PUBSUB_COMMANDS } from '../../fleet/upstream/requirements.ts'
import { upstreamCredentials } from '../../fleet/upstream/settings.ts'
import { parse } from './syntax/parse.ts'
import { UPSTREAM_USER } from './syntax/table.ts'

const CLUSTER_COMMANDS = 'cluster|slots cluster|info cluster|links asking'

/** They let XDEL delete in place. Without them it rewrites the channel's list, which blocks the upstream for longer. */
const DELETE_COMMANDS = 'lset lrem'

/** The ACL rules that gateways with these settings need at their upstream. @throws RespcastError `ERR_CONFIG` */
export function upstreamRules(settings: Settings): string[] {
  const address = parseUpstream(settings.text('upstream') || 'redis://127.0.0.1')
  if (typeof address === 'string') throw new RespcastError('ERR_CONFIG', `upstream: ${address}`)
  const hasControl = settings.boolean('upstream-control')
  const durability = settings.text('upstream-durability')
  const commands = [
    PUBSUB_COMMANDS,
    hasControl && CONTROL_COMMANDS,
    settings.lines('history').length > 0 && `${COMMANDS['history']} ${DELETE_COMMANDS}`,
    settings.lines('presence').length > 0 && COMMANDS['presence'],
    address.database !== undefined && 'select',
    durability !== '' && 'wait',
    durability === 'aof' && 'waitaof',
    address.kind === 'cluster' && CLUSTER_COMMANDS,
  ].flatMap((list) => (list ? list.split(' ') : []))
  const keys = hasControl ? ['~{respcast:*'] : []
  const grants = [...new Set(commands)].map((command) => `+${command}`)
  return ['resetkeys', ...keys, 'resetchannels', 'allchannels', '-@all', ...grants]
}

/** `ACL SETUSER` adds to a user's passwords, so a repeat must name the one in use. The password of `default` is not the gateways' own. */
function passwordRule(settings: Settings): string {
  const login = upstreamCredentials(settings)
  return login?.user !== undefined
    ? `#${hashPassword(login.password)}`
    : `>${randomBytes(24).toString('base64url')}`
}

/** `respcast upstream-user [file] [--directive value ...]`. @returns The exit code. */
export function upstreamUser(args: readonly string[]): number {
  const { argv } = parse(UPSTREAM_USER, args)
  const config = new Config(loadConfig({ argv, env: process.env, cwd: process.cwd() }))
  const user = quoteWord(config.text('upstream-user') || 'gateways')
  const line = ['ACL SETUSER', user, 'on', passwordRule(config), ...upstreamRules(config)].join(' ')
  process.stdout.write(`${line}\n`, 'latin1')
  return 0
}
