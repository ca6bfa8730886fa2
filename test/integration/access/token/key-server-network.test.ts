import { readFileSync } from 'node:fs'
import { createServer as createProxy } from 'node:http'
import { createServer } from 'node:https'
import { connect, type AddressInfo, type Server } from 'node:net'
import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest'
import { makeCertificates } from '../../../support/network/certificates.ts'
import { opener } from '../../../support/wire/opened.ts'
import { jwks, makeKey } from '../../../support/token/tokens.ts'

const open = opener()
const certificates = await makeCertificates()
const KEY = makeKey('ES256', 'one')

afterAll(() => certificates.remove())
afterEach(() => void vi.unstubAllEnvs())
beforeEach(() => {
  for (const name of ['HTTPS_PROXY', 'https_proxy', 'NO_PROXY', 'no_proxy'])
    vi.stubEnv(name, undefined)
})

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  open.onEnd(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** A key server with a private CA that insists on the media type of key sets. */
function keyServer(): Promise<number> {
  const { cert, key } = certificates.server
  return listen(
    createServer({ cert: readFileSync(cert), key: readFileSync(key) }, ({ headers }, response) => {
      const status = headers.accept?.includes('application/jwk-set+json') ? 200 : 406
      response.writeHead(status, { connection: 'close' }).end(jwks(KEY))
    }),
  )
}

/** A proxy that tunnels every CONNECT to one local port, and records the targets. */
async function proxyTo(port: number): Promise<{ address: string; targets: string[] }> {
  const targets: string[] = []
  const proxy = createProxy().on('connect', ({ url = '' }, client) => {
    targets.push(url)
    const target = connect(port, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n')
      client.pipe(target).pipe(client)
    })
    client.on('error', () => target.destroy())
    target.on('error', () => client.destroy())
  })
  return { address: `127.0.0.1:${await listen(proxy)}`, targets }
}

/** Starts a server. @returns Why it has no keys; empty if it has. */
async function problemsWith(port: number, caFile = ''): Promise<string[]> {
  const directives = {
    'jwt-issuer': 'i',
    'jwt-audience': 'a',
    'jwt-algorithms': 'ES256',
    'jwt-jwks-url': `https://127.0.0.1:${port}/keys`,
    'jwt-jwks-ca-file': caFile,
  }
  return (await open.server({ issuer: false, directives })).core.authenticator.issuers.problems
}

test('a private CA is trusted only if jwks-ca-file names it', async () => {
  const port = await keyServer()
  expect(await problemsWith(port, certificates.ca)).toEqual([])
  expect(await problemsWith(port)).toEqual([expect.stringContaining('set jwks-ca-file')])
  expect(await problemsWith(port, certificates.stranger.cert)).toHaveLength(1)
  await expect(problemsWith(port, certificates.server.key)).rejects.toThrow(
    /jwt-jwks-ca-file .* does not contain a PEM certificate/,
  )
})

test.each([
  ['HTTPS_PROXY', 'http://'],
  ['https_proxy', ''],
])('keys come through %s, unless NO_PROXY lists the host', async (name, scheme) => {
  const port = await keyServer()
  const { address, targets } = await proxyTo(port)
  vi.stubEnv(name, scheme + address)
  expect(await problemsWith(port, certificates.ca)).toEqual([])
  expect(targets).toEqual([`127.0.0.1:${port}`])
  vi.stubEnv('NO_PROXY', 'other.example,127.0.0.1')
  expect(await problemsWith(port, certificates.ca)).toEqual([])
  expect(targets).toHaveLength(1)
})

test('an invalid HTTPS_PROXY is named without its value', async () => {
  vi.stubEnv('HTTPS_PROXY', 'http://user:password@')
  expect(await problemsWith(await keyServer())).toEqual([
    'no keys for issuer default: HTTPS_PROXY is not a valid URL',
  ])
})
