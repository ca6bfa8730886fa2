import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { init } from '../../../server/host/cli/starter/init.ts'
import { folderWith } from '../folder.ts'
import { runHere } from '../process.ts'
import { connectRaw } from '../wire/resp-client.ts'
import { startServer, type TestGateway } from '../server.ts'

/** The secret of the programs in docs/guides/permissions.md. */
export const MINTING_SECRET = 'a-secret-of-the-manual-with-more-than-32-bytes'

/** Starts a server with the files of `respcast init`, and {@link MINTING_SECRET}. @param keys Directives in place of that secret. */
export async function startMintingServer(
  keys?: Readonly<Record<string, string>>,
): Promise<TestGateway> {
  const dir = folderWith()
  await runHere(dir, async () => init([dir]))
  writeFileSync(join(dir, 'jwt-secret'), `${MINTING_SECRET}\n`)
  const include = [[join(dir, 'respcast.conf')]]
  const own = keys && { 'jwt-secret-file': '', ...keys }
  const ports = { port: '0', 'http-port': '0', 'admin-port': '0' }
  const server = await startServer({
    issuer: false,
    directives: { include, dir, ...ports, ...own },
  })
  onTestFinished(() => server.stop())
  return server
}

/** Proves that a token logs in as subject 42, and may what the role grants, no more. */
export async function assertLogsIn(server: TestGateway, token: string): Promise<void> {
  const client = await connectRaw(server.port)
  onTestFinished(() => client.destroy())
  client.command('HELLO', '3', 'AUTH', 'jwt', token)
  await client.takeUntil('*0\r\n')
  await client.assertReply(['ACL', 'WHOAMI'], '$6\r\njwt:42\r\n')
  await client.subscribe('user:42:inbox', 1, 3)
  client.command('SUBSCRIBE', 'user:43:inbox')
  await client.takeExactly('-NOPERM No permissions to access a channel\r\n')
}
