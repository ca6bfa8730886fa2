import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { trustOf } from '../../../server/foundation/base/addresses.ts'
import { checkConfiguration } from '../../../server/host/cli/check.ts'
import { isHostAllowed } from '../../../server/net/http/admin.ts'
import { runProgram } from '../../support/programs/run-program.ts'
import { JEMALLOC } from '../../support/programs/allocator.ts'
import { AWKWARD_PASSWORDS, composeVariables } from '../../support/programs/compose-gateway.ts'
import { settingsOf } from '../../support/core/settings.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { ROOT } from '../../support/process.ts'
import { openCrowd } from '../../support/wire/crowd.ts'
import { connectRaw, connectWebSocket } from '../../support/wire/resp-client.ts'
import { waitUntil } from '../../support/topologies/ask-node.ts'
import { GatewayProcess } from '../../support/topologies/gateway.ts'
import { startStandalone } from '../../support/topologies/standalone.ts'

const DEPLOY = join(ROOT, 'deploy')
const PYTHON = '/usr/bin/python3'
const SECRET = 'a-secret-of-the-manual-with-more-than-32-bytes'

afterEach(() => {
  vi.unstubAllEnvs()
})

function read(path: string): string {
  return readFileSync(join(DEPLOY, path), 'utf8')
}

/** The documents of a YAML file. */
function yaml<T>(path: string): T[] {
  const program =
    'import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(open(sys.argv[1])))))'
  return JSON.parse(
    execFileSync(PYTHON, ['-c', program, join(DEPLOY, path)], { encoding: 'utf8' }),
  ) as T[]
}

/** The value of a directive in the text of a configuration. */
function directive(configuration: string, name: string): string | undefined {
  return new RegExp(`^${name} (.+)$`, 'm').exec(configuration)?.[1]
}

/** Seconds that whoever ends a server has to wait for: its grace, its drain, and five more. */
function drainSeconds(configuration: string): number {
  const grace = Number(directive(configuration, 'drain-grace-seconds') ?? 5)
  return grace + Number(directive(configuration, 'drain-seconds') ?? 30) + 5
}

/** Checks a configuration as the server would read it, with its files in a folder. */
async function check(configuration: string): Promise<void> {
  const folder = folderWith({
    'jwt-secret': SECRET,
    'metrics-token': 'a-token-of-the-scraper-with-some-length',
  })
  writeFileSync(join(folder, 'respcast.conf'), configuration.replaceAll('/run/secrets', folder))
  vi.stubEnv('RESPCAST_CONF_REQUIREPASS', 'long-and-random')
  const files = ['jwt-secret', 'metrics-token'].flatMap((name) =>
    configuration.includes(`${name}-file`) ? [`--${name}-file`, join(folder, name)] : [],
  )
  await expect(
    checkConfiguration([join(folder, 'respcast.conf'), '--dir', folder, ...files]),
  ).resolves.toBeDefined()
}

test.each(['Dockerfile', 'systemd/respcast.service', 'systemd/respcast@.service'])(
  'deploy/%s chooses the allocator that the soak runs on',
  (file) => {
    const variables = Object.entries(JEMALLOC).map((pair) => pair.join('='))
    expect(read(file)).toMatch(new RegExp(`^(ENV |Environment=)${variables.join(' ')}$`, 'm'))
  },
)

describe('deploy/Dockerfile', () => {
  const dockerfile = read('Dockerfile')

  test('is made of pinned images, and runs as nobody in particular', () => {
    const images = [...dockerfile.matchAll(/^FROM (\S+)/gm)].map(([, image]) => image)
    expect(new Set(images)).toEqual(new Set(['node:26-bookworm-slim']))
    expect(dockerfile).toMatch(/^USER 10001:10001$/m)
    const ignored = readFileSync(join(ROOT, '.dockerignore'), 'utf8').split('\n')
    expect(ignored).toEqual(expect.arrayContaining(['node_modules', 'dist', '.git']))
  })
})

describe('deploy/systemd', () => {
  const service = read('systemd/respcast.service')
  const sockets = ['respcast-resp.socket', 'respcast-http.socket']

  test('waits for the drain, and names sockets of listeners', () => {
    expect(Number(/^TimeoutStopSec=(\d+)$/m.exec(service)?.[1])).toBeGreaterThanOrEqual(
      drainSeconds(''),
    )
    const names = sockets.map(
      (file) => /^FileDescriptorName=(\w+)$/m.exec(read(`systemd/${file}`))?.[1],
    )
    expect(names).toEqual(['resp', 'http'])
  })

  test('allows the netlink socket with which Fastify lists the interfaces of 0.0.0.0', () => {
    expect(/^RestrictAddressFamilies=(.+)$/m.exec(service)?.[1]?.split(' ')).toContain('AF_NETLINK')
  })

  test('has a template for several gateways that differs in its names only', () => {
    const template = read('systemd/respcast@.service')
    expect(template.replaceAll('%i.conf', 'respcast.conf').replaceAll(/[ /]%i/g, '')).toBe(service)
  })

  test('is a unit that systemd takes, with an exposure of at most 1.5 of 10', () => {
    const units = folderWith(
      Object.fromEntries(
        ['respcast.service', ...sockets].map((file) => [
          file,
          read(`systemd/${file}`).replaceAll('/usr/bin/node ', `${process.execPath} `),
        ]),
      ),
    )
    const analyse = (...args: string[]): { status: number | null; said: string } => {
      const { status, stderr } = spawnSync('systemd-analyze', args, {
        cwd: units,
        encoding: 'utf8',
      })
      // Other units of the machine may have faults of their own.
      return {
        status,
        said: stderr
          .split('\n')
          .filter((line) => line.includes('respcast'))
          .join('\n'),
      }
    }
    const verified = analyse(
      'verify',
      ...['respcast.service', ...sockets].map((file) => `./${file}`),
    )
    expect(verified).toEqual({ status: 0, said: '' })
    const { status } = analyse('security', '--offline=true', '--threshold=15', './respcast.service')
    expect(status).toBe(0)
  })
})

interface ComposeFile {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly image: string
        readonly environment?: object
        readonly build?: object
        readonly pull_policy?: string
        readonly stop_grace_period?: string
        readonly ulimits?: { readonly nofile: number }
        readonly networks?: { readonly inside: { readonly ipv4_address?: string } | null }
      }
    >
  >
  readonly networks: {
    readonly inside: {
      readonly ipam: { readonly config: readonly { readonly ip_range: string }[] }
    }
  }
}

describe('deploy/compose', () => {
  const configuration = read('compose/respcast.conf')

  test('has gateways whose configuration the server accepts', async () => {
    await check(configuration)
  })

  test('is accepted by Compose, with a password only', () => {
    const args = ['-f', join(DEPLOY, 'compose/compose.yml'), 'config', '--quiet']
    const compose = (password: string) =>
      spawnSync('docker-compose', args, {
        env: { ...process.env, RESPCAST_PASSWORD: password },
        encoding: 'utf8',
      })
    expect(compose('long-and-random')).toMatchObject({ status: 0, stderr: '' })
    expect(compose('').stderr).toContain('set RESPCAST_PASSWORD')
  })

  // The tests that start its gateways substitute the password in the same way.
  test.each(AWKWARD_PASSWORDS)('has Compose pass the password %s as it is', (password) => {
    const args = ['-f', join(DEPLOY, 'compose/compose.yml'), 'config', '--format', 'json']
    const env = { ...process.env, RESPCAST_PASSWORD: password }
    // Compose doubles each `$` in what it prints.
    const text = execFileSync('docker-compose', args, { env, encoding: 'utf8' }).replaceAll(
      '$$',
      '$',
    )
    const { environment = {} } = (JSON.parse(text) as ComposeFile).services['gateway-1'] ?? {}
    expect(environment).toEqual(composeVariables(password))
  })

  test('builds the image of its gateways once, and never pulls it', () => {
    const [compose] = yaml<ComposeFile>('compose/compose.yml')
    const gateways = Object.values(compose?.services ?? {}).filter(
      ({ image }) => image === 'respcast',
    )
    expect(gateways.filter(({ build }) => build !== undefined)).toHaveLength(1)
    expect(gateways.map((gateway) => gateway.pull_policy)).toEqual(['never', 'never'])
  })

  test('waits for the drain of its gateways, and has pinned images', () => {
    const [compose] = yaml<ComposeFile>('compose/compose.yml')
    const { services = {} } = compose ?? {}
    expect(Object.keys(services)).toEqual(['valkey', 'gateway-1', 'gateway-2', 'nginx'])
    for (const name of ['gateway-1', 'gateway-2']) {
      const seconds = Number.parseInt(services[name]?.stop_grace_period ?? '0', 10)
      expect(seconds).toBeGreaterThanOrEqual(drainSeconds(configuration))
      expect(read('compose/nginx.conf')).toContain(
        `server ${name}:${directive(configuration, 'http-port')} `,
      )
    }
    // Nobody else may get the address that is believed.
    const trusted = services['nginx']?.networks?.inside?.ipv4_address ?? ''
    expect(directive(configuration, 'trusted-proxies')).toBe(trusted)
    const ranges = compose?.networks.inside.ipam.config.map(({ ip_range: range }) => range) ?? []
    const isHandedOut = trustOf(ranges)
    expect(isHandedOut && !isHandedOut(trusted)).toBe(true)
    for (const name of ['valkey', 'nginx']) {
      expect(services[name]?.image).toMatch(/:\d+\.\d+-alpine$/)
    }
  })

  test("has an nginx with two connections and descriptors for each of its gateways' clients", () => {
    const [compose] = yaml<ComposeFile>('compose/compose.yml')
    const limit = (name: string): number =>
      Number(new RegExp(`${name} (\\d+);`).exec(read('compose/nginx.conf'))?.[1])
    const clients = 2 * settingsOf().integer('maxclients')
    expect(limit('worker_connections')).toBeGreaterThan(2 * clients)
    expect(limit('worker_rlimit_nofile')).toBeGreaterThanOrEqual(limit('worker_connections'))
    // A container cannot raise its hard limit.
    expect(compose?.services['nginx']?.ulimits?.nofile).toBe(limit('worker_rlimit_nofile'))
  })

  test('has an nginx that leads a crowd to both gateways', { timeout: 300_000 }, async () => {
    const upstream = await startStandalone()
    onTestFinished(() => upstream.stop())
    const gateways: GatewayProcess[] = []
    for (const at of [0, 1]) {
      const directives = [
        '--trusted-proxies',
        '127.0.0.1',
        '--ws-allowed-origins',
        'http://localhost:8080',
      ]
      gateways[at] = await GatewayProcess.start({ upstream: upstream.url, directives })
      onTestFinished(() => gateways[at]?.stop())
    }
    const port = await freePort()
    const [one, two] = gateways.map(({ wsUrl }) => new URL(wsUrl).host)
    const folder = folderWith({
      'nginx.conf': `daemon off; pid nginx.pid; error_log stderr;\n${read('compose/nginx.conf')
        .replace('gateway-1:8080', one ?? '')
        .replace('gateway-2:8080', two ?? '')
        .replace('listen 8080', `listen 127.0.0.1:${port}`)}`,
    })
    mkdirSync(join(folder, 'logs'))
    const args = ['-p', folder, '-c', join(folder, 'nginx.conf'), '-e', 'stderr']
    expect(spawnSync('nginx', ['-t', ...args]).status).toBe(0)
    const nginx = runProgram('nginx', args)
    onTestFinished(async () => {
      // Its workers end with it.
      nginx.child.kill('SIGTERM')
      await nginx.ended
    })
    const url = `ws://127.0.0.1:${port}/ws`
    await waitUntil(
      'nginx answers',
      async () => (await fetch(`http://127.0.0.1:${port}/healthz`)).ok,
    )
    const pages = await openCrowd(async (subject) => {
      const token = await gateways[0].mint(subject)
      const page = await connectWebSocket(url, { token, origin: 'http://localhost:8080' })
      onTestFinished(() => page.destroy())
      return page
    })
    const publisher = await connectRaw(upstream.node.port)
    onTestFinished(() => publisher.destroy())
    publisher.command('PUBLISH', 'news', 'hello')
    // Each gateway has subscribed once.
    await publisher.takeExactly(':2\r\n')
    for (const page of pages) {
      await page.takeExactly('>3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n')
    }
  })
})

interface Named {
  readonly name: string
}
interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string }
}
interface Manifest {
  readonly kind: string
  readonly metadata: Named
  readonly data?: Readonly<Record<string, string>>
  readonly spec: {
    readonly maxUnavailable?: number
    readonly serviceName?: string
    readonly selector: { readonly matchLabels?: object }
    readonly podSelector?: { readonly matchLabels: object }
    readonly ports?: readonly { readonly targetPort: string }[]
    readonly ingress?: readonly { readonly ports: readonly { readonly port: string }[] }[]
    readonly volumeClaimTemplates?: readonly { readonly metadata: Named }[]
    readonly template: {
      readonly metadata: { readonly labels: object }
      readonly spec: {
        readonly terminationGracePeriodSeconds: number
        readonly volumes: readonly Named[]
        readonly containers: readonly {
          readonly args: readonly string[]
          readonly env: readonly (Named & {
            readonly value?: string
            readonly valueFrom?: { readonly fieldRef?: { readonly fieldPath: string } }
          })[]
          readonly ports: readonly (Named & { readonly containerPort: number })[]
          readonly volumeMounts: readonly (Named & { readonly mountPath: string })[]
          readonly readinessProbe: Probe
          readonly livenessProbe: Probe
          readonly startupProbe: Probe
        }[]
      }
    }
  }
}

describe('deploy/kubernetes/respcast.yml', () => {
  const manifests = yaml<Manifest>('kubernetes/respcast.yml')
  const of = (kind: string): Manifest => {
    const found = manifests.find((manifest) => manifest.kind === kind)
    if (found === undefined) throw new Error(`there is no ${kind}`)
    return found
  }
  const configuration = of('ConfigMap').data?.['respcast.conf'] ?? ''
  const { template, volumeClaimTemplates = [] } = of('StatefulSet').spec
  const [container] = template.spec.containers

  test('has a configuration that the server accepts', async () => {
    await check(configuration)
  })

  test('lets the admin listener accept the DNS names of its own pod', async () => {
    const fields: Record<string, string> = {
      'metadata.name': 'respcast-1',
      'metadata.namespace': 'chat',
    }
    // As the kubelet does: a value can refer to the variables before it.
    const env = new Map<string, string>()
    for (const { name, value, valueFrom } of container?.env ?? []) {
      const expanded = value?.replace(/\$\((\w+)\)/g, (all, key: string) => env.get(key) ?? all)
      env.set(name, expanded ?? fields[valueFrom?.fieldRef?.fieldPath ?? ''] ?? '')
    }
    const hosts = env.get('RESPCAST_CONF_ADMIN_HOSTS') ?? ''
    vi.stubEnv('RESPCAST_CONF_ADMIN_HOSTS', hosts)
    await check(configuration)
    const place = { localAddress: '10.1.2.3', binds: ['0.0.0.0'], hosts: hosts.split(' ') }
    const service = of('StatefulSet').spec.serviceName
    const names = ['', '.chat', '.chat.svc', '.chat.svc.cluster.local'].flatMap((suffix) => [
      `${service}${suffix}`,
      `respcast-1.${service}${suffix}`,
    ])
    const rejected = [...names, 'respcast-1', '10.1.2.3', 'example.com'].filter(
      (name) => !isHostAllowed(`${name}:8081`, place),
    )
    expect(rejected).toEqual(['example.com'])
  })

  test('waits for the drain, and keeps all gateways but one', () => {
    expect(template.spec.terminationGracePeriodSeconds).toBeGreaterThanOrEqual(
      drainSeconds(configuration),
    )
    expect(of('PodDisruptionBudget').spec.maxUnavailable).toBe(1)
  })

  test('has one name for each port, which is that of its directive', () => {
    const ports = container?.ports ?? []
    expect(ports.map(({ name, containerPort }) => `${name} ${containerPort}`)).toEqual([
      `resp ${directive(configuration, 'port')}`,
      `http ${directive(configuration, 'http-port')}`,
      `admin ${directive(configuration, 'admin-port')}`,
    ])
    const named = [
      ...manifests.filter(({ kind }) => kind === 'Service').flatMap(({ spec }) => spec.ports ?? []),
    ].map(({ targetPort }) => targetPort)
    const allowed = of('NetworkPolicy').spec.ingress?.flatMap((rule) =>
      rule.ports.map(({ port }) => port),
    )
    const known = ports.map(({ name }) => name)
    expect(known).toEqual(expect.arrayContaining([...named, ...(allowed ?? [])]))
  })

  test('asks the paths of the administrators’ listener', () => {
    const { startupProbe, livenessProbe, readinessProbe } = container ?? {}
    expect([startupProbe, livenessProbe, readinessProbe].map((probe) => probe?.httpGet)).toEqual([
      { path: '/livez', port: 'admin' },
      { path: '/livez', port: 'admin' },
      { path: '/readyz', port: 'admin' },
    ])
  })

  test('mounts what the configuration names', () => {
    const mounts = container?.volumeMounts ?? []
    const volumes = [
      ...template.spec.volumes,
      ...volumeClaimTemplates.map(({ metadata }) => metadata),
    ]
    expect(mounts.map(({ name }) => name)).toEqual(volumes.map(({ name }) => name))
    const paths = [
      container?.args[0],
      directive(configuration, 'jwt-secret-file'),
      directive(configuration, 'metrics-token-file'),
      directive(configuration, 'dir'),
    ]
    for (const path of paths) {
      expect(mounts.some(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`))).toBe(true)
    }
  })

  test('selects its own pods everywhere', () => {
    const { labels } = template.metadata
    for (const kind of ['StatefulSet', 'PodDisruptionBudget']) {
      expect(of(kind).spec.selector.matchLabels).toEqual(labels)
    }
    expect(of('NetworkPolicy').spec.podSelector?.matchLabels).toEqual(labels)
    for (const { spec } of manifests.filter(({ kind }) => kind === 'Service')) {
      expect(spec.selector).toEqual(labels)
    }
  })
})
