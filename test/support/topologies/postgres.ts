import { execFileSync } from 'node:child_process'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { findPgBouncer, findPostgres } from '../../../scripts/test-tools.mjs'
import { freePort } from '../network/free-port.ts'
import { waitUntil } from './ask-node.ts'
import { Child } from './child.ts'

/** Of the user `postgres`. No log or reply may show it. */
export const DATABASE_PASSWORD = 'pw-7f3a9c1e'

const idOfNobody = (flag: string): number => Number(execFileSync('id', [flag, 'nobody']))

/** A new folder, and the options of a process that owns it. Neither PostgreSQL nor PgBouncer runs as root. */
function unprivileged() {
  const cwd = mkdtempSync(join(tmpdir(), 'respcast-postgres-'))
  const owner = process.getuid() === 0 && { uid: idOfNobody('-u'), gid: idOfNobody('-g') }
  if (owner) chownSync(cwd, owner.uid, owner.gid)
  return { ...owner, cwd, env: { PGDATA: 'data', LC_ALL: 'C' } }
}

/** The URL of a database behind a port of 127.0.0.1. */
export function databaseUrl(port: number, database = 'postgres'): string {
  return `postgres://postgres:${DATABASE_PASSWORD}@127.0.0.1:${port}/${database}`
}

/** A connection whose loss only fails its queries. */
export async function connectDatabase(url: string): Promise<pg.Client> {
  const client = new pg.Client(url)
  client.on('error', () => {})
  await client.connect()
  return client
}

/** Runs SQL on a connection of its own. @returns The rows of its last statement. */
export async function queryOnce(url: string, sql: string, values?: unknown[]) {
  const client = await connectDatabase(url)
  try {
    return [await client.query(sql, values)].flat().at(-1).rows
  } finally {
    await client.end()
  }
}

/** PostgreSQL on a free port of 127.0.0.1, and on a Unix socket in `dir` that needs no password. */
export class Postgres {
  readonly port: number
  readonly dir: string
  readonly #child: Child
  #databases = 0

  private constructor(port: number, dir: string, child: Child) {
    this.port = port
    this.dir = dir
    this.#child = child
  }

  /** @param settings Of `postgresql.conf`. Without `fsync`, a commit still outlasts a crash of the process. */
  static async start(settings: Record<string, string> = {}): Promise<Postgres> {
    const bin = findPostgres()
    if (!bin) throw new Error('PostgreSQL is not installed')
    const options = unprivileged()
    const dir = options.cwd
    writeFileSync(join(dir, 'password'), DATABASE_PASSWORD)
    const login = ['-U', 'postgres', '--pwfile=password', '--auth-host=scram-sha-256']
    execFileSync(
      join(bin, 'initdb'),
      [...login, '--auth-local=trust', '--encoding=UTF8', '--no-sync'],
      options,
    )
    const port = await freePort()
    const flags = Object.entries({ fsync: 'off', ...settings }).map((each) => `--${each.join('=')}`)
    const command = [join(bin, 'postgres'), '-h', '127.0.0.1', '-p', `${port}`, '-k', dir, ...flags]
    const postgres = new Postgres(port, dir, new Child(command, options, join(dir, 'log')))
    await postgres.start()
    return postgres
  }

  /** Starts it again on its port. */
  async start(): Promise<void> {
    this.#child.spawn()
    await waitUntil('PostgreSQL', async () => !!(await queryOnce(databaseUrl(this.port), 'select')))
  }

  /** @returns The URL of a new, empty database. */
  async createDatabase(): Promise<string> {
    const name = `database${++this.#databases}`
    await queryOnce(databaseUrl(this.port), `create database ${name}`)
    return databaseUrl(this.port, name)
  }

  /** An immediate shutdown: the next start recovers as after a crash. */
  kill(): Promise<void> {
    return this.#child.kill('SIGQUIT')
  }

  async stop(): Promise<void> {
    await this.kill()
    rmSync(this.dir, { recursive: true, force: true })
  }
}

/** PgBouncer in transaction mode, in front of all databases of a port. */
export async function startPgBouncer(target: number) {
  const program = findPgBouncer()
  if (!program) throw new Error('PgBouncer is not installed')
  const options = unprivileged()
  const port = await freePort()
  const configuration = `[databases]
* = host=127.0.0.1 port=${target}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
server_round_robin = 1
server_login_retry = 0.2
`
  writeFileSync(join(options.cwd, 'pgbouncer.ini'), configuration)
  writeFileSync(join(options.cwd, 'users'), `"postgres" "${DATABASE_PASSWORD}"\n`)
  const child = new Child([program, 'pgbouncer.ini'], options, join(options.cwd, 'log'))
  child.spawn()
  await waitUntil('PgBouncer', async () => !!(await queryOnce(databaseUrl(port), 'select')))
  return {
    port,
    async stop(): Promise<void> {
      await child.kill()
      rmSync(options.cwd, { recursive: true, force: true })
    },
  }
}
