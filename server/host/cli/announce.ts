import { systemClock } from '../../foundation/base/clock.ts'
import type { OpenLog } from '../../foundation/base/log.ts'
import { RESPCAST_VERSION } from '../../foundation/base/version.ts'
import { findDirective } from '../../foundation/config/directives.ts'
import { mintToken } from '../../access/token/mint.ts'
import type { Configuration } from './configuration.ts'
import { DEV_ISSUER, DEV_ROLE, type DevProfile } from './dev-profile.ts'

/** Life of the tokens that the development profile prints. */
const DEV_TOKEN_SECONDS = 12 * 3600

/** The listeners of a started server. */
export interface Announced {
  readonly resp: readonly { readonly address: string; readonly port: number }[]
  readonly http: number | undefined
  readonly admin: number | undefined
}

/** Reports that the server is ready: with a log line, or with the banner of the development profile. */
export async function announce(
  { config, dev }: Configuration,
  { log, print }: OpenLog,
  addresses: Announced,
  workers?: number,
): Promise<void> {
  if (dev) {
    print(await greeting(dev, addresses, config.text('upstream')))
    return
  }
  const { http, admin } = addresses
  const resp = addresses.resp.map(({ address }) => address)
  log.info({ version: RESPCAST_VERSION, resp, http, admin, workers }, 'ready to accept connections')
}

async function greeting(
  dev: DevProfile,
  { resp, http, admin }: Announced,
  upstream: string,
): Promise<string> {
  const link = async (sub: string): Promise<string> => {
    const grants = { roles: [DEV_ROLE] }
    const request = { ...DEV_ISSUER, sub, lifetimeSeconds: DEV_TOKEN_SECONDS, grants }
    return `http://127.0.0.1:${http}/#token=${await mintToken(dev.secret, request, systemClock)}`
  }
  const port = resp[0]?.port ?? 0
  const portFlag = `${port}` === findDirective('port')?.default ? '' : ` --port ${port}`
  const users = upstream === '' ? 'not persisted' : 'stored in the upstream'
  const pages = [
    `  page    ${await link('demo')}`,
    // Presence counts users, not tabs, so a second member needs its own token.
    `  guest   ${await link('guest')}  (the page as a second user)`,
  ]
  const login = `(user admin, password ${dev.adminPassword})`
  return [
    `Respcast ${RESPCAST_VERSION}, development profile: loopback only, users are ${users}.`,
    '',
    `  RESP    ${resp.map(({ address }) => address).join(', ')}`,
    ...(http === undefined ? [] : pages),
    `  admin   ${admin === undefined ? 'no console' : `http://127.0.0.1:${admin}/`}  ${login}`,
    ...(upstream === '' ? [] : [`  upstream  ${upstream}`]),
    '',
    'In another terminal:',
    '',
    `  publish  npx respcast publish news hello${portFlag}`,
    `  mint     npx respcast token mint --sub 42 --role ${DEV_ROLE}`,
    `  revoke   npx respcast close-channel news --for 10m${portFlag}`,
    `  restore  npx respcast open-channel news${portFlag}`,
    '',
    'Press Ctrl-C to stop. For production, create a configuration with respcast init: see README.md.',
    '',
  ].join('\n')
}
