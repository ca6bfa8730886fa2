// Each function configures one secret, and returns a probe that reports which of its values a server uses.

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { Webhook } from 'standardwebhooks'
import { onTestFinished } from 'vitest'
import { makeCertificates } from '../../support/network/certificates.ts'
import { visitWithTls } from '../../support/wire/tls-session.ts'
import { askNode } from '../../support/topologies/ask-node.ts'
import { loggedIn } from './application.ts'
import type { Deployment, Server } from './deployment.ts'

/** Answers `old`, `new`, `old new` or nothing. */
export type Probe = (server: Server) => Promise<string>

export const newSecret = (): string => randomBytes(32).toString('base64')

/** Tries the present content of a file, and whatever has replaced it. */
function probeOf(
  deployment: Deployment,
  file: string,
  works: (secret: string, server: Server) => Promise<unknown>,
): Probe {
  const old = deployment.read(file)
  return async (server) => {
    const current = deployment.read(file)
    const passes = (secret: string) => works(secret, server).catch(() => false)
    return [(await passes(old)) && 'old', current !== old && (await passes(current)) && 'new']
      .filter(Boolean)
      .join(' ')
  }
}

export function password(deployment: Deployment, user: string): Probe {
  return probeOf(deployment, `${user}-password`, (secret, server) =>
    loggedIn(server, [user, secret], async () => true),
  )
}

export async function hookSecret(deployment: Deployment): Promise<Probe> {
  const calls = new Map<string | undefined, [string, Record<string, string>]>()
  const hook = createServer((request, response) => {
    void text(request).then((body) => {
      calls.set(request.url, [body, request.headers as Record<string, string>])
      response.writeHead(204).end()
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => hook.close().closeAllConnections())
  await once(hook, 'listening')
  const url = `http://127.0.0.1:${(hook.address() as AddressInfo).port}/`
  const path = deployment.write('hook-secret', `whsec_${newSecret()}`)
  deployment.configure(
    ({ port }) => `publish-hook room:* ${url}?${port}\npublish-hook-secret-file ${path}`,
  )
  return probeOf(deployment, 'hook-secret', async (secret, { port }) =>
    new Webhook(secret).verify(...calls.get(`/?${port}`)!),
  )
}

export function metricsToken(deployment: Deployment): Probe {
  const path = deployment.write('metrics-token', newSecret())
  deployment.configure(() => `metrics-token-file ${path}`)
  return probeOf(deployment, 'metrics-token', async (secret, { adminPort }) => {
    const headers = { authorization: `Bearer ${secret}` }
    return (await fetch(`http://127.0.0.1:${adminPort}/metrics`, { method: 'HEAD', headers })).ok
  })
}

export async function certificate(deployment: Deployment): Promise<Probe> {
  const made = await makeCertificates()
  const copy = (name: string, from: string) => deployment.write(name, readFileSync(from))
  const lines = `tls-cert-file ${copy('server.crt', made.server.cert)}\ntls-key-file ${copy('server.key', made.server.key)}`
  copy('new.crt', made.renewed.cert)
  copy('new.key', made.renewed.key)
  const ca = readFileSync(made.ca)
  made.remove()
  deployment.configure(({ tlsPort }) => `tls-port ${tlsPort}\ntls-auth-clients no\n${lines}`)
  return probeOf(deployment, 'server.crt', async (pem, { tlsPort }) => {
    const socket = connect({ host: '127.0.0.1', port: tlsPort, ca })
    await once(socket, 'secureConnect')
    const served = socket.getPeerX509Certificate()!.toString().trim()
    socket.destroy()
    return served === pem
  })
}

export async function ticketKey(deployment: Deployment): Promise<Probe> {
  await certificate(deployment)
  const path = deployment.write('ticket-key', newSecret())
  deployment.configure(() => `tls-ticket-key-file ${path}`)
  /** The first ticket that was issued under each key. */
  const tickets = new Map<string, Buffer | undefined>()
  return probeOf(deployment, 'ticket-key', async (key, { tlsPort }) => {
    if (!tickets.get(key)) tickets.set(key, (await visitWithTls(tlsPort)).ticket)
    return (await visitWithTls(tlsPort, tickets.get(key))).isResumed
  })
}

export async function upstreamPassword(deployment: Deployment): Promise<Probe> {
  const upstream = deployment.upstream!
  const first = newSecret()
  await upstream.ask('ACL', 'SETUSER', 'gateways', 'on', `>${first}`, '~*', '&*', '+@all')
  const path = deployment.write('upstream-password', first)
  deployment.configure(() => `upstream-user gateways\nupstream-password-file ${path}`)
  return probeOf(deployment, 'upstream-password', (secret) =>
    askNode(upstream, 'AUTH', 'gateways', secret),
  )
}
