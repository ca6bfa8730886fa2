import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { COMPILE_CACHE } from '../../support/compile-cache.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { namedBlock, relocated } from '../../support/manual/named-blocks.ts'
import { respcast, ROOT, type Run } from '../../support/process.ts'
import { UPSTREAM_CLI } from '../../support/programs/programs.ts'
import { runProgram } from '../../support/programs/run-program.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { Node } from '../../support/topologies/node.ts'

/** The name of a setup's block in the runbooks. */
export type Setup = 'standalone' | 'gateways'

export const runbook = (name: string): string => namedBlock('docs/operate/operations.md', name)

/** Each server's configuration file, and its RESP, HTTP and admin ports as the manual has them. */
const SERVERS = {
  standalone: { 'respcast.conf': [6380, 8080, 8081] },
  gateways: { '1.conf': [6381, 8091, 9081], '2.conf': [6382, 8092, 9082] },
}

const INSTALL = {
  standalone: `respcast init | sed -n 's/.*admin with the password //p' > admin-password`,
  gateways: ['names', 'configure']
    .map((name) => namedBlock('docs/operate/production.md', name))
    .join(''),
}

/** On a busy machine, a gateway may confirm a change after the reply. The change still holds, so this waits for it. */
const CLI = `valkey-cli() {
  local reply
  if reply=$(command ${UPSTREAM_CLI} "$@" 2>&1); then echo "$reply"; return; fi
  echo "$reply" >&2
  [[ $reply == NOREPLICAS* ]] && sleep 10
}`

export interface Server {
  readonly conf: string
  readonly port: number
  readonly httpPort: number
  readonly adminPort: number
  readonly tlsPort: number
  run?: Run
}

/** Server processes on the files that the manual's commands create, below a temporary folder and on free ports. */
export class Deployment {
  readonly machine = folderWith()
  readonly folder = join(this.machine, 'etc/respcast')
  readonly servers: Server[] = []
  upstream: Node | undefined
  readonly #ports = new Map<number, number>()
  readonly #setup: Setup
  readonly #isEmbedded: boolean
  readonly #shell: string

  constructor(setup: Setup, { isEmbedded = false, shell = 'bash' }) {
    this.#shell = shell
    this.#isEmbedded = isEmbedded
    this.#setup = setup
  }

  async install(): Promise<void> {
    mkdirSync(this.folder, { recursive: true })
    if (this.#setup === 'gateways') {
      const upstream = (this.upstream = await Node.start())
      onTestFinished(() => upstream.stop())
      this.#ports.set(6379, upstream.port)
    }
    for (const [conf, printed] of Object.entries(SERVERS[this.#setup])) {
      for (const each of printed) this.#ports.set(each, await freePort())
      const [port, httpPort, adminPort] = printed.map((each) => this.#ports.get(each)!)
      this.servers.push({ conf, port, httpPort, adminPort, tlsPort: await freePort() })
    }
    await this.shell(INSTALL[this.#setup])
    if (this.#setup === 'standalone')
      this.write('respcast.conf', `${this.#relocated(this.read('respcast.conf'))}\n`)
  }

  read(name: string): string {
    return readFileSync(join(this.folder, name), 'utf8').trim()
  }

  write(name: string, text: string | Buffer): string {
    const path = join(this.folder, name)
    writeFileSync(path, text, { mode: 0o600 })
    return path
  }

  /** Adds lines to each server's configuration. */
  configure(lines: (server: Server) => string): void {
    for (const server of this.servers)
      appendFileSync(join(this.folder, server.conf), `${lines(server)}\n`)
  }

  /** Runs commands in the shell of the runbooks, and waits for the reload if they ask for one. @returns Their output. */
  async shell(commands: string): Promise<string> {
    const reloads = () =>
      this.servers.map(({ run }) => run?.output().split('configuration reloaded').length ?? 0)
    const before = reloads()
    const script = `
      respcast() { "${process.execPath}" "${ROOT}/dist/server/main.js" "$@"; }
      ${CLI}
      systemctl() { kill -HUP ${this.servers.map(({ run }) => run?.child.pid).join(' ')}; }
      chown() { :; }
      ${this.#relocated(runbook(this.#setup) + runbook('helpers') + commands)}`
    const env = { PATH: process.env['PATH'], HOME: this.machine, ...COMPILE_CACHE }
    const noStartupFiles = this.#shell === 'zsh' ? '--no-rcs' : '--norc'
    const shell = runProgram(this.#shell, [noStartupFiles, '-e', '-c', script], '', {
      cwd: this.folder,
      env,
    })
    expect(await shell.ended, `${commands}\n${shell.output()}`).toBe(0)
    if (/^reload$/m.test(commands))
      await expect.poll(reloads).toEqual(before.map((count) => count + 1))
    return shell.output()
  }

  async start(servers = this.servers): Promise<void> {
    // These only shorten waits.
    const env = {
      RESPCAST_CONF_AUTH_FAILURE_DELAY: '0',
      RESPCAST_CONF_DRAIN_GRACE_SECONDS: '0',
      RESPCAST_CONF_DRAIN_SECONDS: '0',
    }
    for (const server of servers) {
      const { conf, httpPort, adminPort } = server
      const args = this.#isEmbedded ? [conf, `${httpPort}`, `${adminPort}`] : [conf]
      const main = this.#isEmbedded ? join(import.meta.dirname, 'host.mjs') : undefined
      server.run = respcast({ onEnd: onTestFinished }, args, { cwd: this.folder, env, main })
    }
    for (const { conf, adminPort, run } of servers) {
      await waitUntil(
        `${conf} is ready`,
        async () => (await fetch(`http://127.0.0.1:${adminPort}/readyz`, { method: 'HEAD' })).ok,
        60_000,
      ).catch((cause: unknown) => {
        throw new Error(`${conf} did not become ready:\n${run?.output()}`, { cause })
      })
    }
  }

  async stop(servers = this.servers): Promise<void> {
    for (const { run } of servers) run!.child.kill('SIGTERM')
    for (const { run } of servers) expect((await run!.ended).code).toBe(0)
  }

  #relocated(script: string): string {
    return relocated(script, this.machine, this.#ports)
  }
}
