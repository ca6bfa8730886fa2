import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createSecureServer } from 'node:https'

/** Opens the listeners of the arguments `PORT [TLS_PORT CERT KEY]`. Their accept queue is as long as that of Respcast. */
export function listen([port, tlsPort, cert, key]) {
  const options = { host: '127.0.0.1', backlog: 65_535 }
  const plain = createServer().listen({ ...options, port })
  if (tlsPort === undefined) return [plain]
  const secure = createSecureServer({ cert: readFileSync(cert), key: readFileSync(key) })
  return [plain, secure.listen({ ...options, port: tlsPort })]
}
