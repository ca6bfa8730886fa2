import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { systemClock } from '../../../server/foundation/base/clock.ts'
import { mintToken } from '../../../server/access/token/mint.ts'
import { folderWith } from '../../support/folder.ts'
import { makeCertificates } from '../../support/network/certificates.ts'
import { freePort, freePortRun } from '../../support/network/free-port.ts'
import { startRouter } from '../../support/platform/router.ts'
import { respcast, ROOT } from '../../support/process.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET } from '../../support/server.ts'
import { askNode, waitUntil } from '../../support/topologies/ask-node.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'

const USERS = [
  'default on nopass ~* &* +@all',
  'admin on >secret ~* &* +@all',
  'viewer on >secret resetchannels &news -@all +ping +publish +subscribe',
  'role:member off resetchannels -@all +subscribe &news &room:*',
]

const application = (directives) => `
  import { createServer } from 'node:http'
  import { attach } from '${pathToFileURL(join(ROOT, 'dist/server/embed.js')).href}'
  const server = createServer()
  await attach(server, { directives: ${JSON.stringify(directives)} })
  server.listen(0, '127.0.0.1')`

/**
 * A built server in one of the ways to run it: `standalone`, `one port` (below /admin, behind TLS), `workers` or `embedded`.
 * A flag or option sets `slowlog-max-len`.
 */
export async function deploy(kind, onEnd, more = {}) {
  const [port, httpPort, adminPort] = [await freePort(), await freePort(), await freePortRun()]
  const directives = {
    ...{ port, 'admin-port': adminPort, bind: '127.0.0.1', 'admin-bind': '127.0.0.1' },
    ...{ 'jwt-issuer': TEST_ISSUER, 'jwt-audience': TEST_AUDIENCE, 'jwt-leeway': 0 },
    ...{ 'token-expiry-grace': 0, history: 'room:*', ...more },
  }
  const separate = {
    ...{ ...directives, 'http-port': httpPort, 'http-bind': '127.0.0.1', aclfile: 'users.acl' },
    ...{ 'drain-grace-seconds': 0, 'drain-seconds': 0 },
    ...(kind === 'workers' && { workers: 2 }),
    ...(kind === 'one port' && { 'http-admin-users': 'admin viewer' }),
    ...(kind === 'one port' && { 'trusted-proxies': '127.0.0.1/32' }),
  }
  const cwd = folderWith(
    {
      'respcast.conf': Object.entries(separate)
        .map((line) => `${line.join(' ')}\n`)
        .join(''),
      'users.acl': USERS.map((user) => `user ${user}\n`).join(''),
      'app.mjs': application({ ...directives, dir: '.', user: USERS, 'slowlog-max-len': 50 }),
    },
    onEnd,
  )
  let url = `http://127.0.0.1:${adminPort}/`
  if (kind === 'one port') {
    const certificates = await makeCertificates()
    onEnd(() => certificates.remove())
    url = `${Object.assign(await startRouter(certificates.server, onEnd), { target: httpPort }).url}/admin`
  }
  const env = { RESPCAST_CONF_JWT_SECRET: TEST_SECRET.toString() }
  const server = {
    url,
    cwd,
    port,
    adminPort,
    run: undefined,
    /** Runs another gateway on the same file. */
    spawn: (...flags) => respcast({ onEnd }, ['respcast.conf', ...flags], { cwd, env }),
    async start() {
      server.run =
        kind === 'embedded'
          ? respcast({ onEnd }, [], { cwd, env, main: 'app.mjs' })
          : server.spawn('--slowlog-max-len', '50')
      for (const index of kind === 'workers' ? [0, 1] : [0]) await untilReady(adminPort + index)
    },
    async stop() {
      server.run.child.kill('SIGTERM')
      await server.run.ended
    },
    ask: (...words) => askNode({ port }, ...words),
    mint: (sub, lifetimeSeconds = 3600) =>
      mintToken(
        TEST_SECRET,
        {
          ...{ iss: TEST_ISSUER, aud: TEST_AUDIENCE, claim: 'respcast', sub, lifetimeSeconds },
          grants: { roles: ['member'] },
        },
        systemClock,
      ),
    /** A session of a member, until the test ends. */
    async join(sub, channel = 'news', lifetimeSeconds = 3600) {
      const connection = await LineConnection.open(port, await server.mint(sub, lifetimeSeconds))
      connection.raw.command('SUBSCRIBE', channel)
      await connection.ask('PING')
      return connection
    },
  }
  await server.start()
  return server
}

export async function untilReady(adminPort) {
  const isReady = async () => (await fetch(`http://127.0.0.1:${adminPort}/readyz`)).ok
  await waitUntil('the server is ready', isReady, 60_000)
}
