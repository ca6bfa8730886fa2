import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { createServer, type TLSSocket } from 'node:tls'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { openSocket } from '../../../../server/fleet/upstream/socket.ts'
import { makeCertificates, type Certificates } from '../../../support/network/certificates.ts'

let certificates: Certificates | undefined

beforeAll(async () => {
  certificates = await makeCertificates()
})
afterAll(() => certificates?.remove())

test.each([
  ['localhost', undefined, 'localhost'],
  ['127.0.0.1', undefined, false],
  ['127.0.0.1', 'localhost.', 'localhost'],
  ['localhost', '127.0.0.1', false],
])('TLS to %s with the server name %s sends the SNI %s', async (host, servername, sent) => {
  const { ca, server: pair } = certificates as Certificates
  const server = createServer({ cert: readFileSync(pair.cert), key: readFileSync(pair.key) })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const accepted = once(server, 'secureConnection')
  const { port } = server.address() as AddressInfo
  const socket = openSocket({ host, port }, { ca: readFileSync(ca), servername })
  onTestFinished(() => void socket.destroy())
  await new Promise<void>((resolve, reject) =>
    socket.on('secureConnect', resolve).on('error', reject),
  )
  const [peer] = (await accepted) as [TLSSocket]
  peer.on('error', () => {})
  expect(peer.servername).toBe(sent)
})
