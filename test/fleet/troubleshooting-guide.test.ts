import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, expect, it, vi } from 'vitest'
import { systemClock, type Clock } from '../../server/foundation/base/clock.ts'
import { logTo } from '../../server/foundation/base/log.ts'
import { init } from '../../server/host/cli/starter/init.ts'
import { loadConfig } from '../../server/foundation/config/load.ts'
import { Config } from '../../server/foundation/config/store.ts'
import { RespcastServer } from '../../server/host/server.ts'
import { loadDebug } from '../../web/client/debug/load-debug.ts'
import { connect, type ConnectOptions, type RespcastClient } from '../../web/client/index.ts'
import { ENVIRONMENT } from '../support/client/browser-client.ts'
import { FakeClock } from '../support/core/fake-clock.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import { opener } from '../support/wire/opened.ts'
import { commandHere, ROOT, runHere } from '../support/process.ts'
import { UPSTREAM, UPSTREAM_CLI } from '../support/programs/programs.ts'
import { startRedisServer } from '../support/upstream/redis-servers.ts'
import { connectWebSocket, type WebSocketOptions } from '../support/wire/resp-client.ts'
import { endProgram, runProgram, type Running } from '../support/programs/run-program.ts'
import { compact, hmac } from '../support/token/tokens.ts'
import { TcpProxy } from '../support/topologies/tcp-proxy.ts'
import { variants } from '../support/variants.ts'

const open = opener()

const APPLICATION = join(ROOT, 'test/support/application/mistaken-app.mjs')
const VITE = join(ROOT, 'node_modules/vite/bin/vite.js')

const SECRET = 'Zq3v8Kd1Xw7Lp0Ty5Rb9Hn2Mc6Fj4GsA'
const OTHER_SECRET = 'Ue5o1Wi8Yx3Ba7Nk0Dl4Pz9Ct2Vm6QrH'

const hookSecretOf = (secret: string): string => `whsec_${btoa(secret)}`

/** A claim of the page: "<diagnostic> shows `text`", or with alternatives, "shows `a`, `b` or `c`". */
const CLAIM =
  /(`[^`]+`|server log|application log|debug log|browser's console|Redis client) shows (`[^`]+`(?:(?:,| or) `[^`]+`)*)/g

const PAGE = readFileSync(join(ROOT, 'docs/guides/troubleshooting.md'), 'utf8')

/** The sections after the table of symptoms. */
const [, SECTIONS = ''] = /^## Find your symptom\n.*?^(## .*)/ms.exec(PAGE) ?? []

const ENTRIES = SECTIONS.split(/^(?=##)/m)
  .filter((section) => section.startsWith('### '))
  .map((section) => {
    const [title = '', ...lines] = section.slice('### '.length).split('\n')
    const body = lines.map((line) => line.trim()).join(' ')
    const claims = [...body.matchAll(CLAIM)].map(([, diagnostic = '', quotes = '']) => ({
      diagnostic: diagnostic.replaceAll('`', ''),
      quotes: quotesIn(quotes),
    }))
    return { title, body, claims }
  })

function quotesIn(markdown: string): string[] {
  return markdown.split('`').filter((_, index) => index % 2 === 1)
}

async function redisCli(port: number, ...args: string[]): Promise<string> {
  const cli = runProgram(UPSTREAM_CLI, ['--no-raw', '-p', `${port}`, ...args])
  await cli.ended
  return cli.output()
}

async function startUpstream(password = ''): Promise<number> {
  const upstream = await startRedisServer(UPSTREAM)
  open.onEnd(() => upstream.stop())
  await redisCli(upstream.port, 'CONFIG', 'SET', 'requirepass', password)
  return upstream.port
}

interface AppOptions {
  /** One of those in mistaken-app.mjs. */
  readonly mistake?: string
  readonly directives?: object
  readonly env?: object
  readonly cwd?: string
  readonly port?: number
}

/** A folder made by `respcast init`, its server or an application that embeds one, and everything that their user can look at. */
class Project {
  readonly dir = folderWith({}, (remove) => open.onEnd(remove))
  ports = { resp: 0, http: 0, admin: 0 }
  token = ''
  readonly outputs = {
    'server log': '',
    'debug log': '',
    "browser's console": '',
    'Redis client': '',
  }
  /** The ports of the last application, and of the server or proxy to which its pages connect. */
  readonly site = { app: 0, socket: 0 }
  #adminPassword = ''
  #isEmbedded = true
  readonly #apps: Running[] = []

  async init(): Promise<void> {
    const { output } = await runHere(this.dir, () => Promise.resolve(init([this.dir])))
    this.#adminPassword = /with the password (\S+)\n/.exec(output)?.[1] ?? ''
    this.ports = { resp: await freePort(), http: await freePort(), admin: await freePort() }
    const { resp, http, admin } = this.ports
    this.#configure(`port ${resp}\nhttp-port ${http}\nadmin-port ${admin}`)
    this.mint()
    for (const level of ['warn', 'error'] as const) {
      const spy = vi.spyOn(console, level).mockImplementation((error) => this.print(error))
      open.onEnd(() => spy.mockRestore())
    }
  }

  /** Prints to the browser's console. A real page names its token route by a path, which Node.js cannot fetch. */
  print(error: unknown): void {
    const line = String(error).replace(/(?<=POST )http:\/\/[^/]+/, '')
    this.outputs["browser's console"] += `${line}\n`
  }

  /** Runs the application until it listens or exits. It embeds a server, unless `env` has the URL of one. */
  async app({ env, cwd = this.#folder(), port, ...options }: AppOptions = {}): Promise<void> {
    this.site.app = this.site.socket = port ?? (await freePort())
    const argument = JSON.stringify({ ...options, port: this.site.app })
    this.#apps.push(await this.#run([APPLICATION, argument], 'listening', cwd, env))
  }

  /** Runs the application with `createBackend`, and the variables that `respcast init` wrote. */
  async separateApp({ env, ...options }: AppOptions = {}): Promise<void> {
    const variables = {
      RESPCAST_URL: `http://127.0.0.1:${this.ports.http}`,
      RESPCAST_PASSWORD: this.read('backend-password'),
      RESPCAST_JWT_SECRET: this.read('jwt-secret'),
    }
    this.#isEmbedded = false
    await this.app({ ...options, env: { ...variables, ...env } })
    this.site.socket = this.ports.http
  }

  /** Starts a server whose publish hook is in the application. */
  async startWithHook(options: AppOptions): Promise<void> {
    const port = await freePort()
    writeFileSync(join(this.dir, 'hook-secret'), hookSecretOf(SECRET), { mode: 0o600 })
    const hook = `publish-hook room:* http://127.0.0.1:${port}/api/publish`
    await this.start(`${hook}\npublish-hook-secret-file hook-secret`)
    await this.separateApp({
      env: { RESPCAST_HOOK_SECRET: hookSecretOf(SECRET) },
      ...options,
      port,
    })
  }

  /** Puts Vite's development server in front of the application. */
  async vite(options: object): Promise<void> {
    const [folder, port] = [this.#folder(), await freePort()]
    const proxy = { '/respcast': { target: `http://127.0.0.1:${this.site.app}`, ...options } }
    const config = JSON.stringify({ server: { host: '127.0.0.1', port, proxy } })
    writeFileSync(join(folder, 'vite.config.mjs'), `export default ${config}`)
    await this.#run([VITE], 'ready in', folder)
    this.site.socket = port
  }

  /** Calls a method of the application's `respcast`, and has the result or the error logged. */
  async call(method: string, ...args: unknown[]): Promise<void> {
    await fetch(`http://127.0.0.1:${this.site.app}/call/${method}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(args),
    })
  }

  /** Opens a page of the application, which subscribes to a channel. */
  visit(channel = 'room:7', options: ConnectOptions = {}) {
    const client = connect<Record<string, unknown>>(
      `http://127.0.0.1:${this.site.socket}${this.#isEmbedded ? '/respcast' : ''}`,
      {
        authorize: `http://127.0.0.1:${this.site.app}/api/token`,
        debug: (line) => void (this.outputs['debug log'] += `${line}\n`),
        ...options,
      },
      { ...ENVIRONMENT, debug: loadDebug },
    )
    open.onEnd(() => client.close())
    const received: unknown[] = []
    const subscription = client.subscribe(channel, ({ data }) => void received.push(data))
    const becomes = (status: string) => expect.poll(() => subscription.status).toBe(status)
    return { client, subscription, received, becomes }
  }

  /** Publishes from a page, which prints a failure. */
  async send(data: object): Promise<void> {
    const { client, becomes } = this.visit()
    await becomes('live')
    await client.publish('room:7', data).catch((error: unknown) => this.print(error))
  }

  async start(directives = '', clock: Clock = systemClock): Promise<void> {
    this.#configure(directives)
    const config = new Config(loadConfig({ argv: ['respcast.conf'], env: {}, cwd: this.dir }))
    const log = logTo('notice', { write: (line) => void (this.outputs['server log'] += line) })
    const gateway = new RespcastServer({ config, log, clock })
    await gateway.start()
    open.onEnd(() => gateway.stop())
  }

  read(file: string): string {
    return readFileSync(join(this.dir, file), 'utf8').trimEnd()
  }

  /** Replaces the token, which by default is valid for an hour and grants `room:7`. */
  mint(changes: object = {}, secret = this.read('jwt-secret')): void {
    const iat = Math.floor(Date.now() / 1000)
    const claims = { iss: 'respcast', aud: 'respcast', sub: '42', iat, exp: iat + 3600 }
    const body = { ...claims, respcast: { channels: ['room:7'] }, ...changes }
    this.token = compact({ alg: 'HS256' }, body, hmac(Buffer.from(secret)))
  }

  admin(...command: string[]): Promise<string> {
    return redisCli(this.ports.resp, '--user', 'admin', '--pass', this.#adminPassword, ...command)
  }

  async backend(...args: string[]): Promise<void> {
    this.outputs['Redis client'] += await redisCli(this.ports.resp, ...args)
  }

  async page(options: ConnectOptions = {}, port = this.ports.http): Promise<RespcastClient> {
    const client = connect(
      `ws://127.0.0.1:${port}/ws`,
      {
        token: this.token,
        debug: (line) => void (this.outputs['debug log'] += `${line}\n`),
        ...options,
      },
      { ...ENVIRONMENT, debug: loadDebug },
    )
    open.onEnd(() => client.close())
    await client.connect()
    return client
  }

  async upgrade(path: string, options: WebSocketOptions = {}): Promise<void> {
    const port = this.site.socket || this.ports.http
    await connectWebSocket(`ws://127.0.0.1:${port}${path}`, options).then(
      (socket) => socket.destroy(),
      (error: unknown) => this.failHandshake(Number(/\b\d{3}\b/.exec(String(error))?.[0])),
    )
  }

  /** This tier has no browser: the status is the server's, and the wording is copied from Chromium. */
  failHandshake(status: number): void {
    this.outputs["browser's console"] += `Unexpected response code: ${status}\n`
  }

  /** Runs a diagnostic as the page spells it. */
  async diagnose(diagnostic: string): Promise<string> {
    const isInApplication =
      diagnostic === 'application log' ||
      (diagnostic === 'server log' && this.#isEmbedded && this.#apps.length > 0)
    if (diagnostic === "respcast.explain('42', 'room:7')")
      await this.call('explain', '42', 'room:7')
    if (isInApplication || diagnostic.startsWith('respcast.explain'))
      return this.#apps.map((app) => app.output()).join('')
    if (diagnostic in this.outputs) return this.outputs[diagnostic as keyof Project['outputs']]
    const words = diagnostic.replace('<token>', this.token).split(' ')
    if (words[0] === 'curl') return this.#curl(diagnostic)
    if (words[0] !== 'npx') return this.admin(...words)
    if (words[2] !== 'token' && words[2] !== 'healthcheck')
      throw new Error(`unknown diagnostic: ${diagnostic}`)
    const { output, errors } = await commandHere(words.slice(2), this.dir)
    return output + errors
  }

  /** Leaves out the metrics that are 0, because the server lists them without any cause. */
  async #curl(line: string): Promise<string> {
    const [, host = '127.0.0.1', path] =
      /^curl (?:-H Host:(\S+) )?http:\/\/127\.0\.0\.1:8081(\/\w+)$/.exec(line) ?? []
    if (path === undefined) throw new Error(`unknown diagnostic: ${line}`)
    const url = `http://127.0.0.1:${this.ports.admin}${path}`
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(url, { headers: { host }, agent: false }, resolve).on('error', reject)
    })
    return (await text(response)).replaceAll(/^.* 0$/gm, '')
  }

  #folder(): string {
    return folderWith({}, (remove) => open.onEnd(remove))
  }

  /** Runs Node.js until it prints `ready`, or exits. */
  async #run(args: string[], ready: string, cwd: string, env: object = {}): Promise<Running> {
    const program = runProgram(process.execPath, args, '', { cwd, env: { ...env } })
    open.onEnd(() => endProgram(program))
    const isUp = (): boolean => program.output().includes(ready) || program.child.exitCode !== null
    await expect.poll(isUp, { timeout: 60_000 }).toBe(true)
    return program
  }

  #configure(lines: string): void {
    appendFileSync(join(this.dir, 'respcast.conf'), `${lines}\n`)
  }
}

const ignore = (): void => {}

const HELLO = { text: 'hello' }

async function upstreamUrl(): Promise<string> {
  return `redis://127.0.0.1:${await startUpstream()}`
}

/** Opens a page of an embedding application that has this mistake. */
function visiting(mistake: string): (project: Project) => Promise<void> {
  return async (project) => {
    await project.app({ mistake })
    expect(await project.diagnose('application log')).toContain('listening')
    project.visit()
  }
}

/** Starts two gateways on one upstream. A recheck at the second misses a page of the first, which still gets its messages. */
async function twoDeployments(project: Project, second: (url: string) => object): Promise<void> {
  const [upstream, env] = [await upstreamUrl(), { RESPCAST_JWT_SECRET: SECRET }]
  await project.app({ directives: { upstream }, env })
  const { received, becomes } = project.visit()
  await becomes('live')
  await project.app({ directives: second(upstream), env })
  await project.call('recheck', '42')
  await project.call('publish', 'room:7', HELLO)
  await expect.poll(() => received).toEqual([HELLO])
  await expect.poll(() => project.diagnose('application log')).toContain('"sessions":0')
}

type Cause = (project: Project) => void | Promise<void>

interface Problem {
  readonly title: string
  readonly causes: readonly Cause[]
  /** What each diagnostic shows: one quote for each cause, or one for all. */
  readonly claims: readonly { diagnostic: string; quotes: readonly string[] }[]
}

async function expectOutputs({ causes, claims }: Problem): Promise<void> {
  expect(causes).not.toHaveLength(0)
  expect(claims).not.toHaveLength(0)
  for (const { quotes } of claims) expect([1, causes.length]).toContain(quotes.length)

  for (const [index, provoke] of causes.entries()) {
    const project = new Project()
    await project.init()
    await provoke(project)
    for (const { diagnostic, quotes } of claims) {
      // A gateway checks its upstream every 15 s.
      await expect
        .poll(() => project.diagnose(diagnostic), { timeout: 30_000 })
        .toContain(quotes[index] ?? quotes[0])
    }
  }
}

/** For each entry, the ways to provoke it: one for each alternative that it quotes, in the page's order. A single quote holds for all. */
const CAUSES: Record<string, Cause[]> = {
  'The token route is missing': [visiting('no route'), visiting('catch-all first')],
  'The token route finds no user': [visiting('no session')],
  'The token route is down': [
    visiting('session store fails'),
    async (project) => {
      project.site.app = project.site.socket = await freePort()
      project.visit()
    },
  ],
  'The attached server does not listen': [
    async (project) => {
      await project.app({ mistake: 'app.listen' })
      await project.upgrade('/respcast/ws')
    },
  ],
  'The URL is wrong': [
    async (project) => {
      await project.start()
      await project.upgrade('/')
    },
    async (project) => {
      await project.app()
      await project.upgrade('/ws')
    },
  ],
  'The proxy drops the upgrade': [
    async (project) => {
      await project.start()
      // A proxy that drops the Upgrade header sends a plain GET.
      project.failHandshake((await fetch(`http://127.0.0.1:${project.ports.http}/ws`)).status)
    },
    async (project) => {
      await project.app()
      const url = `http://127.0.0.1:${project.site.app}/respcast/ws`
      project.failHandshake((await fetch(url)).status)
    },
  ],
  'Vite does not proxy the WebSocket': [
    async (project) => {
      await project.app()
      await project.vite({})
      project.visit('room:7', { handshakeTimeoutMs: 3000 })
    },
  ],
  'The proxy changes the host': [
    async (project) => {
      await project.app()
      await project.vite({ ws: true, changeOrigin: true })
      await project.upgrade('/respcast/ws', { origin: `http://127.0.0.1:${project.site.socket}` })
    },
  ],
  'One address has too many connections': [
    async (project) => {
      await project.start('ws-max-connections-per-ip 1')
      await project.page()
      await project.upgrade('/ws')
    },
  ],
  'The server is not running': [
    async (project) => {
      await project.separateApp()
      await project.call('publish', 'room:7', HELLO, { timeoutMs: 1000 })
    },
  ],
  'Each process has its own secret': [
    async (project) => {
      await project.app()
      const first = project.site.app
      await project.app()
      project.site.socket = first
      project.visit()
    },
  ],
  'The backend has another secret': [
    async (project) => {
      await project.start()
      await project.separateApp({ env: { RESPCAST_JWT_SECRET: OTHER_SECRET } })
      project.visit()
    },
  ],
  'The token is rejected': [
    (project) => project.mint({}, 'another secret'),
    (project) => project.mint({ iss: 'app' }),
    (project) => project.mint({ aud: 'chat' }),
    (project) => project.mint({ iat: 1_700_000_000, exp: 1_700_000_900 }),
  ],
  'The token is revoked': [
    async (project) => {
      await project.start()
      await project.admin('TOKEN', 'REVOKE', 'SUB', '42')
    },
  ],
  'A callback compares a number with a string': [
    async (project) => {
      await project.app({ mistake: 'compares a number' })
      await project.visit().becomes('denied')
      expect(await project.diagnose('application log')).toBe('listening\n')
    },
  ],
  'The upstream denies the channel': [
    async (project) => {
      const port = await startUpstream()
      await redisCli(port, 'ACL', 'SETUSER', 'default', 'resetchannels', '&{respcast:*')
      await project.start(`upstream redis://127.0.0.1:${port}`)
      const page = await project.page()
      page.subscribe('room:7', ignore)
    },
  ],
  'The token lacks the channel': [
    async (project) => {
      await project.start()
      project.mint({ respcast: { roles: ['member'] } })
      const page = await project.page()
      page.subscribe('room:7', ignore)
    },
  ],
  'The role does not exist': [(project) => project.mint({ respcast: { roles: ['membr'] } })],
  'The channel has no history or presence rule': [
    async (project) => {
      await project.start()
      const page = await project.page()
      page.subscribe('room:7', ignore, { from: 'start' })
    },
    async (project) => {
      await project.start()
      project.mint({ respcast: { presence: ['room:7'] } })
      const page = await project.page()
      page.presence('room:7')
    },
  ],
  'A callback throws or hangs': [visiting('throws'), visiting('hangs')],
  'The channel names differ': [
    async (project) => {
      await project.start()
      project.mint({ respcast: { roles: ['member'] } })
      await (await project.page()).subscribe('news:*').ready
      expect(await project.admin('PUBLISH', 'news:all', 'hello')).toContain('(integer) 0')
    },
  ],
  'Several processes have no upstream': [
    async (project) => {
      const env = { RESPCAST_JWT_SECRET: SECRET }
      await project.app({ env, cwd: project.dir })
      await project.visit().becomes('live')
      await project.app({ env, cwd: project.dir })
      await project.app({ env })
    },
  ],
  'The backend publishes to another server': [(project) => project.start()],
  'A message does not match its schema': [
    async (project) => {
      await project.app()
      await project.call('publish', 'room:7', { text: 1 })
      await project.send({ text: 1 })
    },
  ],
  'The publish hook fails': [
    async (project) => {
      await project.start(`publish-hook room:* http://127.0.0.1:${await freePort()}/`)
      await expect((await project.page()).publish('room:7', 'x')).rejects.toThrow(
        'TRYAGAIN not published',
      )
    },
    async (project) => {
      await project.startWithHook({ env: { RESPCAST_HOOK_SECRET: hookSecretOf(OTHER_SECRET) } })
      await project.send(HELLO)
    },
  ],
  'The backend does not log in as its user': [
    async (project) => {
      await project.start()
      await project.backend('PUBLISH', 'news', 'hello')
    },
    async (project) => {
      await project.start()
      await project.backend('AUTH', project.read('backend-password'))
    },
  ],
  'The backend may not publish to the channel': [
    async (project) => {
      await project.start()
      const login = ['--user', 'backend', '--pass', project.read('backend-password')]
      await project.backend(...login, 'PUBLISH', 'orders', 'hello')
    },
  ],
  'The command went to the upstream': [
    async (project) => {
      project.ports.resp = await startUpstream()
      await project.backend('TOKEN', 'REVOKE', 'SUB', '42')
    },
  ],
  'Recheck was not called': [
    async (project) => {
      await project.app()
      const { received, becomes } = project.visit()
      await becomes('live')
      await fetch(`http://127.0.0.1:${project.site.app}/members/42`, { method: 'DELETE' })
      await project.call('publish', 'room:7', HELLO)
      await expect.poll(() => received).toEqual([HELLO])
    },
  ],
  'Gateways use different namespaces or databases': [
    async (project) => {
      await twoDeployments(project, (upstream) => ({ upstream, 'upstream-namespace': 'other' }))
    },
  ],
  'Every reconnect causes a gap': [
    async (project) => {
      await project.start()
      await (await project.page({ resume: true })).subscribe('room:7').ready
    },
  ],
  'The missed messages are not kept': [
    async (project) => {
      await project.start('history room:* count 2')
      const page = await project.page()
      const from = await page.position()
      await project.admin('-r', '3', 'PUBLISH', 'room:7', 'hello')
      await page.subscribe('room:7', { from }).ready
    },
  ],
  'The gateway lost its upstream connection': [
    async (project) => {
      const port = await startUpstream()
      await project.start(`upstream redis://127.0.0.1:${port}`)
      await (await project.page()).subscribe('room:7').ready
      await redisCli(port, 'CONFIG', 'SET', 'client-output-buffer-limit', 'pubsub 1kb 0 0')
      await redisCli(port, 'PUBLISH', 'room:7', 'x'.repeat(60_000))
    },
  ],
  'The token expires': [
    async (project) => {
      const clock = new FakeClock(Date.now())
      await project.start('ws-ping-interval 0', clock)
      await project.page()
      clock.advance(3_700_000)
    },
  ],
  'A proxy closes idle connections': [
    async (project) => {
      await project.start()
      const proxy = await TcpProxy.start(project.ports.http)
      open.onEnd(() => proxy.stop())
      await project.page({}, proxy.port)
      proxy.cutAll()
    },
  ],
  'The page reads too slowly': [
    async (project) => {
      await project.start()
      const proxy = await TcpProxy.start(project.ports.http)
      open.onEnd(() => proxy.stop())
      await (await project.page({ heartbeatMs: Infinity }, proxy.port)).subscribe('room:7').ready
      proxy.hold('down')
      await expect
        .poll(() => project.admin('-r', '100', 'PUBLISH', 'room:7', 'x'.repeat(60_000)))
        .toContain('(integer) 0')
    },
  ],
  'The page sends too fast': [
    async (project) => {
      const clock = new FakeClock(Date.now())
      await project.start('trusted-proxies 127.0.0.1\nws-ping-interval 0', clock)
      const page = await project.page()
      const flood = (): string => {
        for (let count = 0; count < 500; count++) page.publish('room:7', 'x').catch(ignore)
        clock.advance(1000)
        return page.state.status
      }
      await expect.poll(flood).not.toBe('online')
    },
  ],
  'The upstream is full': [
    async (project) => {
      const port = await startUpstream()
      await project.start(`upstream redis://127.0.0.1:${port}\nhistory room:*`)
      const room = (await project.page({ resume: true })).subscribe('room:7')
      await room.ready
      await redisCli(port, 'CONFIG', 'SET', 'maxmemory', '1')
      await redisCli(port, 'PUBLISH', 'room:7', 'hello')
      await expect.poll(() => room.status).toBe('pending')
    },
  ],
  "The issuer's keys cannot be fetched": [
    async (project) => {
      const url = `http://127.0.0.1:${await freePort()}/keys`
      await project.start(`jwt-secret-file ""\njwt-algorithms ES256\njwt-jwks-url ${url}`)
    },
  ],
}

/** These problems have no entry, because their own output names the remedy. */
const SELF_EXPLANATORY: Problem[] = [
  {
    title: 'A CSRF check blocks the token route',
    causes: [visiting('needs CSRF')],
    claims: [
      {
        diagnostic: "browser's console",
        quotes: ['answered 403. If it needs a CSRF header, set tokenHeaders'],
      },
    ],
  },
  {
    title: 'The origin is not allowed',
    causes: [
      async (project) => {
        await project.start('ws-allowed-origins http://127.0.0.1:3000')
        await project.upgrade('/ws', { origin: 'http://localhost:3000' })
      },
    ],
    claims: [
      { diagnostic: "browser's console", quotes: ['Unexpected response code: 403'] },
      { diagnostic: 'server log', quotes: ['origin rejected; add it to ws-allowed-origins'] },
    ],
  },
  {
    title: 'The page uses the admin port',
    causes: [
      async (project) => {
        await project.start('ws-allowed-origins http://127.0.0.1:3000')
        project.ports.http = project.ports.admin
        await project.upgrade('/ws', { origin: 'http://127.0.0.1:3000' })
      },
    ],
    claims: [
      { diagnostic: 'server log', quotes: ['origin rejected on admin-port'] },
      { diagnostic: 'server log', quotes: ['connect pages to http-port'] },
    ],
  },
  {
    title: 'The shared secret is missing',
    causes: [
      async (project) => {
        await project.app({ directives: { upstream: await upstreamUrl() } })
      },
    ],
    claims: [
      { diagnostic: 'application log', quotes: ['RESPCAST_JWT_SECRET is not set'] },
      { diagnostic: 'application log', quotes: ['Generate one with: node -p'] },
    ],
  },
  {
    title: 'Gateways have different secrets',
    causes: [
      async (project) => {
        const directives = { upstream: await upstreamUrl() }
        await project.app({ directives, env: { RESPCAST_JWT_SECRET: SECRET } })
        await project.app({ directives, env: { RESPCAST_JWT_SECRET: OTHER_SECRET } })
      },
    ],
    claims: [
      {
        diagnostic: 'server log',
        quotes: ['configuration mismatch with another gateway: it trusts different token keys'],
      },
      {
        diagnostic: 'server log',
        quotes: ['Install the same secrets and key files on both, and send SIGHUP'],
      },
    ],
  },
  {
    title: 'The name is not declared',
    causes: [
      async (project) => {
        await project.app()
        await project.visit('rooms:7').becomes('denied')
      },
      async (project) => {
        await project.app()
        await project.call('publish', 'rooms:7', HELLO)
      },
    ],
    claims: [
      {
        diagnostic: 'application log',
        quotes: [
          'a page wants a name that matches no declared channel',
          'channel "rooms:7" matches no declared channel',
        ],
      },
      { diagnostic: 'application log', quotes: ['For other ids, declare encoded: true'] },
    ],
  },
  {
    title: 'A callback returns something other than true',
    causes: [
      async (project) => {
        await project.app({ mistake: 'returns a row' })
        await project.visit().becomes('denied')
      },
    ],
    claims: [
      {
        diagnostic: 'application log',
        quotes: [
          "subscribe of 'room:{id}' returned a value of type object. Only true grants a channel",
        ],
      },
    ],
  },
  {
    title: 'The ceiling excludes the channel',
    causes: [
      async (project) => {
        project.mint({ respcast: { channels: ['orders'] } })
        await project.start()
        await project.separateApp({ mistake: 'declares orders' })
        await project.visit('orders').becomes('denied')
      },
    ],
    claims: [
      { diagnostic: 'server log', quotes: ['a ceiling denies a channel that the token grants'] },
      { diagnostic: 'server log', quotes: ['ACL SETUSER browsers'] },
      { diagnostic: 'application log', quotes: ['Add these rules to the ACL users'] },
      {
        diagnostic: 'npx respcast token verify <token>',
        quotes: ['the ceiling user browsers removes orders'],
      },
    ],
  },
  {
    title: 'The upstream has no room for pages',
    causes: [
      async (project) => {
        const port = await startUpstream()
        await redisCli(port, 'SETRANGE', 'data', '2000000', 'a')
        await redisCli(port, 'CONFIG', 'SET', 'maxmemory', '2mb')
        await project.start(`upstream redis://127.0.0.1:${port}\npresence room:*`)
        project.mint({ respcast: { channels: ['room:*'] } })
        const page = await project.page()
        for (let at = 0; at < 500; at++) page.subscribe(`room:${at}`, ignore)
      },
    ],
    claims: [
      { diagnostic: 'server log', quotes: ['the upstream is nearly full'] },
      { diagnostic: 'server log', quotes: ['If this is no flood, raise its maxmemory'] },
    ],
  },
  {
    title: 'A body parser runs before the hook',
    causes: [
      async (project) => {
        await project.startWithHook({ mistake: 'parses first' })
        await project.send(HELLO)
      },
    ],
    claims: [
      { diagnostic: "browser's console", quotes: ['TRYAGAIN not published'] },
      { diagnostic: 'server log', quotes: ['publish hook failed'] },
      { diagnostic: 'application log', quotes: ['the request body was already read'] },
      { diagnostic: 'application log', quotes: ['Mount the hook before any body parser'] },
    ],
  },
  {
    title: 'The server lacks a declared rule',
    causes: [
      async (project) => {
        await project.start()
        await project.separateApp({ mistake: 'declares history' })
        await project.visit('user:42').becomes('live')
        await expect.poll(() => project.diagnose('application log')).toContain('history user:*')
      },
    ],
    claims: [
      { diagnostic: 'application log', quotes: ['the server does not fit the declared channels'] },
      {
        diagnostic: 'application log',
        quotes: ['Make sure that its configuration has these lines'],
      },
    ],
  },
  {
    title: 'Messages have no subject',
    causes: [
      async (project) => {
        await project.start('history room:*')
        await project.separateApp({ mistake: 'expects senders' })
        await project.visit().becomes('live')
      },
      (project) => project.app({ mistake: 'expects senders', directives: { history: 'room:*' } }),
    ],
    claims: [
      { diagnostic: 'application log', quotes: ["pages' messages there have no subject"] },
      { diagnostic: 'application log', quotes: ['Set sender yes in'] },
    ],
  },
  {
    title: 'The upstream is down or rejects the login',
    causes: [
      async (project) => project.start(`upstream redis://127.0.0.1:${await freePort()}`),
      async (project) => {
        const port = await startUpstream('right')
        await project.start(`upstream redis://127.0.0.1:${port}`)
      },
      async (project) => {
        const port = await startUpstream('right')
        writeFileSync(join(project.dir, 'password'), 'wrong')
        await project.start(`upstream redis://127.0.0.1:${port}\nupstream-password-file password`)
      },
    ],
    claims: [
      {
        diagnostic: 'npx respcast healthcheck respcast.conf',
        quotes: [
          'ECONNREFUSED; check the port',
          'requires a password: set it',
          'rejected the username or password: check',
        ],
      },
    ],
  },
  {
    title: 'The health check uses an unknown host name',
    causes: [(project) => project.start()],
    claims: [
      {
        diagnostic: 'curl -H Host:push.internal http://127.0.0.1:8081/readyz',
        quotes: ['unknown Host; add it to admin-hosts'],
      },
    ],
  },
]

describe('docs/guides/troubleshooting.md', () => {
  it('has a case for each entry, and an entry for each case', () => {
    expect(ENTRIES.map(({ title }) => title)).toEqual(Object.keys(CAUSES))
  })

  it.each(variants(ENTRIES, (_, at) => at % 15 === 0))(
    'quotes the real output: $title',
    async ({ title, body, claims }) => {
      expect(claims).toHaveLength(body.split(' shows ').length - 1)
      await expectOutputs({ title, causes: CAUSES[title] ?? [], claims })
    },
  )

  it.each(variants(SELF_EXPLANATORY, (_, at) => at % 15 === 0))(
    'needs no entry, because the output names the remedy: $title',
    async (problem) => {
      await expectOutputs(problem)
    },
  )
})
