import { once } from 'node:events'
import { connect } from 'node:tls'

/** Makes one request to a RESP or HTTP listener with TLS, and offers a session if there is one. */
export async function visitWithTls(port: number, session?: Buffer) {
  const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false, session })
  let ticket: Buffer | undefined
  socket.on('session', (given) => (ticket = given))
  socket.write('PING\r\n')
  await once(socket, 'data')
  const isResumed = socket.isSessionReused()
  socket.destroy()
  return { isResumed, ticket }
}
