import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { isError } from '../../shared/resp/types.ts'
import { findTextMistake } from '../base/text-mistakes.ts'
import { nodeText } from '../upstream/node.ts'
import { readPasswordFile } from '../upstream/settings.ts'
import { loadConfig } from '../config/load.ts'
import { Config } from '../config/store.ts'
import { hasDevKey } from './dev-profile.ts'
import { localHost, localTls, runCommands } from './local-server.ts'
import { PUBLISH_FLAGS, readPublishArguments, type PublishArguments } from './publish-arguments.ts'
import { tokenConfiguration } from './token-configuration.ts'

const USAGE = `Usage: respcast publish <channel> <message> [file] [flags] [--directive value ...]

Publishes a message through a running server, and prints the receiver count. Pass - as the message to send the bytes of standard
input. Put -- before a channel or message that starts with a dash. Flags:
${PUBLISH_FLAGS.map(([flag, example, text]) => `  ${`${flag} ${example}`.padEnd(26)} ${text}`).join('\n')}

The address comes from the server's configuration: bind and port, or tls-port if port is 0 or you pass --tls-port. Without a
file, it uses ./respcast.conf if it exists, and otherwise the development profile. Next to .respcast/dev-key it keeps using that
profile, unless you pass --password-file.
`

/**
 * `respcast publish <channel> <message> [file] [flags] [--directive value ...]`.
 *
 * @returns The exit code: 0 if the server accepted the message, 1 if not, 2 for a command line that is not understood.
 * @throws RespcastError `ERR_CONFIG`: the configuration, or a file that it names, cannot be used.
 */
export async function publish(args: readonly string[]): Promise<number> {
  if (args.find((arg) => arg === '--help' || arg === '--') === '--help') {
    process.stdout.write(USAGE)
    return 0
  }
  const request = readPublishArguments(args)
  if (typeof request === 'string') return failed(`${request}\n\n${USAGE}`, 2)
  const cwd = process.cwd()
  const [file = '--'] = request.argv
  if (!file.startsWith('--') && !existsSync(resolve(cwd, file))) {
    return failed(`'${file}' is not a configuration file. Quote a message that contains spaces.`, 2)
  }
  const isForDev = request.passwordFile === undefined && hasDevKey(cwd)
  const { argv, note, isAmbiguous } = tokenConfiguration(request.argv, isForDev)
  if (note !== undefined && isAmbiguous) report(note)
  return send(request, new Config(loadConfig({ argv, env: process.env, cwd })))
}

async function send(request: PublishArguments, config: Config): Promise<number> {
  const isTls = config.integer('port') === 0 || request.argv.includes('--tls-port')
  const port = config.integer(isTls ? 'tls-port' : 'port')
  if (port === 0) return failed('the configuration has no RESP port: set port or tls-port', 1)
  const node = { host: localHost(config.list('bind')), port }
  const tls = isTls ? localTls(config) : undefined
  const password = passwordOf(request, config)
  const commands = [
    ...(password.length === 0 ? [] : [['AUTH', request.user ?? 'default', password]]),
    ['PUBLISH', request.channel, request.message ?? (await readInput())],
  ]
  let reply
  try {
    reply = await runCommands(node, tls, commands)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const remedy =
      code === 'ECONNREFUSED' ? '. Start the server, or pass its configuration file or --port.' : ''
    return failed(`no response from ${nodeText(node)} (${code ?? message})${remedy}`, 1)
  }
  if (isError(reply)) return failed(reply.message + remedyFor(reply.message, password), 1)
  if (typeof reply !== 'number') return failed(`unexpected reply from ${nodeText(node)}`, 1)
  process.stdout.write(`${reply}\n`)
  return 0
}

/** Returns no bytes if no password is set. */
function passwordOf({ passwordFile }: PublishArguments, config: Config): Buffer {
  const password =
    passwordFile === undefined
      ? config.text('requirepass')
      : readPasswordFile('--password-file', resolve(process.cwd(), passwordFile))
  return Buffer.from(password, 'latin1')
}

/** Returns a line of advice for an error reply, or nothing. */
function remedyFor(error: string, password: Buffer): string {
  // Before a login, the server rejects a large message as a protocol error.
  if (/^NOAUTH|unauthenticated/.test(error))
    return '\nLog in with --user <name> --password-file <path>.'
  const mistake = error.startsWith('WRONGPASS') ? findTextMistake(password) : undefined
  return mistake === undefined ? '' : `\nThe password ${mistake}.`
}

/** Reads a stream, because `readFileSync(0)` fails on a non-blocking pipe that is still empty. */
async function readInput(): Promise<Buffer> {
  return Buffer.concat((await process.stdin.toArray()) as Buffer[])
}

function report(text: string): void {
  process.stderr.write(`respcast publish: ${text.trimEnd()}\n`)
}

/** @returns The exit code. */
function failed(reason: string, code: number): number {
  report(reason)
  return code
}
