import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { hashPassword } from '../../../access/acl/password.ts'
import { RespcastError } from '../../../foundation/base/errors.ts'
import { ROLE, SAMPLE_CHANNELS, starterUsers } from '../../../foundation/config/starter/users.ts'
import { isCovered } from '../../../foundation/config/warnings/glob-coverage.ts'
import { SECRET_MODE } from '../../../foundation/storage/files.ts'
import { configurationText, HOOK_SECRET, SECRET, USERS } from './configuration.ts'
import { GITIGNORE, ignoreLines, missingIgnoreLines } from './git.ts'
import { readOptions, type InitOptions } from './options.ts'
import { servedProblem } from './served.ts'
import { BACKEND_ENV, backendEnvText, platformEnvText, quoted, type Secrets } from './variables.ts'
import { misuse, parse } from '../syntax/parse.ts'
import { INIT } from '../syntax/table.ts'

/** The name of the configuration file that `respcast init` writes. */
export const CONFIGURATION = 'respcast.conf'

/** The name of the file with the password of the user `backend`. */
export const BACKEND_PASSWORD = 'backend-password'

/** The runbooks have operators save this file in the folder. */
const ADMIN_PASSWORD = 'admin-password'

/** The ACL file is among the secrets: it has unsalted password hashes, and the server rewrites it. */
const IGNORE_LINES = ignoreLines([
  SECRET,
  HOOK_SECRET,
  BACKEND_PASSWORD,
  ADMIN_PASSWORD,
  BACKEND_ENV,
  `${USERS}*`,
])

/**
 * `respcast init [folder] [flags]`.
 *
 * @returns The exit code.
 * @throws {BackendError} `BADREQUEST`
 * @throws RespcastError `ERR_DATA_DIR`: one of the files is there, cannot be written, or would be served. None is written then.
 */
export function init(args: readonly string[]): number {
  const options = readOptions(parse(INIT, args))
  if (typeof options === 'string') throw misuse(options)
  const secrets: Secrets = {
    admin: randomBytes(12).toString('base64url'),
    backend: randomBytes(16).toString('hex'),
    jwt: randomBytes(32).toString('base64url'),
    hook:
      options.rules['publish-hook'].length > 0
        ? `whsec_${randomBytes(32).toString('base64')}`
        : undefined,
  }
  if (options.isEnv) {
    process.stdout.write(platformEnvText(options, secrets))
    process.stderr.write(platformSteps(options, secrets))
  } else {
    const isIgnored = writeFiles(options, secrets)
    process.stdout.write(nextSteps(options, secrets, isIgnored))
    const warning = isIgnored ? undefined : gitWarning(realpathSync(resolve(options.folder)))
    if (warning) process.stderr.write(`\nrespcast init: warning: ${warning}\n`)
  }
  return 0
}

/** @returns Whether it wrote a `.gitignore`. In a folder that existed, the user decides what git takes. */
function writeFiles(options: InitOptions, secrets: Secrets): boolean {
  const folder = resolve(options.folder)
  const served = servedProblem(folder)
  if (served !== undefined) throw new RespcastError('ERR_DATA_DIR', served)
  const files: readonly (readonly [string, string])[] = [
    [SECRET, `${secrets.jwt}\n`],
    [BACKEND_PASSWORD, `${secrets.backend}\n`],
    ...(secrets.hook ? [[HOOK_SECRET, `${secrets.hook}\n`] as const] : []),
    [USERS, usersText(options, secrets)],
    [CONFIGURATION, configurationText(options)],
    [BACKEND_ENV, backendEnvText(options, secrets)],
  ]
  const present = files.map(([name]) => join(folder, name)).find((path) => existsSync(path))
  if (present !== undefined) {
    throw new RespcastError(
      'ERR_DATA_DIR',
      `${present} already exists; no files were written. Choose another folder: respcast init <folder>`,
    )
  }
  const written: string[] = []
  try {
    const isNew = mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined
    if (isNew) {
      const ignore = join(folder, GITIGNORE)
      writeFileSync(ignore, `# Secrets, and the server's state.\n${IGNORE_LINES.join('\n')}\n`, {
        flag: 'wx',
      })
      written.push(ignore)
    }
    for (const [name, text] of files) {
      const path = join(folder, name)
      // All of them say who may come in.
      writeFileSync(path, text, { mode: SECRET_MODE, flag: 'wx' })
      written.push(path)
    }
    return isNew
  } catch (error) {
    for (const path of written) rmSync(path, { force: true })
    const { message } = error as Error
    throw new RespcastError('ERR_DATA_DIR', `cannot write to ${folder}: ${message}`, {
      cause: error,
    })
  }
}

function gitWarning(folder: string): string | undefined {
  const missing = missingIgnoreLines(folder, IGNORE_LINES)
  if (missing.length === 0) return undefined
  return `git would commit secrets or the server's state. Add these lines to ${join(folder, GITIGNORE)}:\n\n${missing.join('\n')}`
}

function usersText({ channels }: InitOptions, secrets: Secrets): string {
  const [admin, backend] = [`#${hashPassword(secrets.admin)}`, `#${hashPassword(secrets.backend)}`]
  return starterUsers({ channels, admin, backend })
    .map((words) => `user ${words.join(' ')}\n`)
    .join('')
}

function nextSteps(
  { folder, channels }: InitOptions,
  { admin: password, hook }: Secrets,
  isIgnored: boolean,
): string {
  const channel = quoted(
    isCovered('room:7', channels) ? 'room:7' : `${channels[0]?.replaceAll(/[*?]/g, '7')}`,
  )
  // The ceiling would remove the role's channels, with a warning for each.
  const hasRole = SAMPLE_CHANNELS.split(',').every((sample) => isCovered(sample, channels))
  const into = folder === '.' ? '' : `  cd ${folder}\n`
  return `Created ${CONFIGURATION}, ${USERS}, ${SECRET}, ${hook ? `${HOOK_SECRET}, ` : ''}${BACKEND_PASSWORD} and ${BACKEND_ENV}, readable by you only.${isIgnored ? ` A new ${GITIGNORE} keeps the secrets and state out of git.` : ''}
To configure respcast/backend, start your backend with: node --env-file=${BACKEND_ENV}

Log in as admin with the password ${password}
It will not be shown again. To change it: ACL SETUSER admin resetpass ><password>

Your backend logs in as backend, with the password in ${BACKEND_PASSWORD}. It may publish, revoke, and read history, presence and events.

Start the server. The admin console is at http://127.0.0.1:8081/

${into}  npx respcast ${CONFIGURATION}

Mint a token for a browser, then publish a message:

${into}  npx respcast token mint ${CONFIGURATION} --sub 42${hasRole ? ` --role ${ROLE}` : ''} --channel ${channel}
  npx respcast publish ${channel} hello ${CONFIGURATION} --user backend --password-file ${BACKEND_PASSWORD}
`
}

function platformSteps({ origins }: InitOptions, { admin }: Secrets): string {
  return `
Set these variables on your platform, and start the server with: respcast --platform
${origins.length === 0 ? 'First change RESPCAST_ORIGINS to the origins of your pages.\n' : ''}Give your backend the same secrets, and the server's address as RESPCAST_URL.
Also set REDIS_URL, or for one instance with a persistent disk, RESPCAST_CONF_DIR.
For the console at /admin, also set RESPCAST_ADMIN_PASSWORD=${admin}
`
}
