import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { folderWith } from '../folder.ts'
import { freePort } from '../network/free-port.ts'
import { respcast, ROOT } from '../process.ts'
import { TEST_SECRET } from '../server.ts'
import { ask } from '../wire/ask.ts'
import { connectRaw } from '../wire/resp-client.ts'

/** Passwords with characters that a shell, Compose, a URL or a configuration line treats specially. */
export const AWKWARD_PASSWORDS = [
  'one "quote in a password',
  String.raw`back\slash\x41\"and\\more`,
  'it ends in a backslash\\',
  "it's $HOME, ${PATH}, $(id) & `id` #1 @ 100%25 a:b/c",
  'pässwörd 密码 🔑 of a user',
]

/** The variables with which a gateway of `deploy/compose` runs. */
export function composeVariables(password: string): Record<string, string> {
  const file = readFileSync(join(ROOT, 'deploy/compose/compose.yml'), 'utf8')
  return Object.fromEntries(
    [...file.matchAll(/^ +(RESPCAST_\w+): (.+)$/gm)].map(([, name = '', value = '']) => [
      name,
      value.replace(/\$\{RESPCAST_PASSWORD.*?\}/, () => password),
    ]),
  )
}

/**
 * Starts the built server as `deploy/compose` does, but standalone and on loopback.
 *
 * @returns Its backend API, and a function that reports whether a user can log in.
 */
export async function startComposeGateway(password: string) {
  const [port, httpPort] = [await freePort(), await freePort()]
  const dir = folderWith({ 'jwt-secret': TEST_SECRET.toString() })
  const configuration = readFileSync(join(ROOT, 'deploy/compose/respcast.conf'), 'utf8')
  const file = join(dir, 'respcast.conf')
  writeFileSync(file, configuration.replaceAll('/run/secrets', dir).replace(/^upstream .*/m, ''))
  const server = respcast(
    { onEnd: onTestFinished },
    [
      ...[file, '--dir', dir, '--bind', '127.0.0.1', '--http-bind', '127.0.0.1'],
      ...['--port', `${port}`, '--http-port', `${httpPort}`, '--admin-port', '0'],
    ],
    { env: composeVariables(password) },
  )
  await server.says('ready to accept connections')
  const logsIn = async (user: string, secret: string): Promise<boolean> => {
    const client = await connectRaw(port)
    onTestFinished(() => client.destroy())
    return (await ask(client, 'AUTH', user, Buffer.from(secret).toString('latin1'))) === 'OK'
  }
  return { url: `http://127.0.0.1:${httpPort}`, logsIn }
}
