import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Server } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { makeCertificates, type Certificates } from '../../support/network/certificates.ts'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { opener } from '../../support/wire/opened.ts'
import { setInfoRule } from '../../support/programs/programs.ts'
import { startServer, type TestGateway } from '../../support/server.ts'
import type { Directives } from '../../support/core/settings.ts'
import { textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import { Node } from '../../support/topologies/node.ts'
import { startStableTrio } from '../../support/topologies/sentinel.ts'
import { gatewayRules } from '../../support/upstream/upstream-user.ts'

const open = opener()

const RULES = gatewayRules().join(' ')

async function startNode(directives: readonly string[] = []): Promise<Node> {
  const node = await Node.start({ directives })
  onTestFinished(() => node.stop())
  return node
}

/** A gateway whose log can be read. */
async function startGateway(
  upstream: string,
  directives: Directives = {},
): Promise<TestGateway & { readonly log: () => string }> {
  const logFile = join(folderWith(), 'log')
  const gateway = await open.server({ directives: { upstream, ...directives }, logFile })
  return Object.assign(gateway, { log: () => readFileSync(logFile, 'utf8') })
}

async function readiness(gateway: TestGateway): Promise<{ status: number; problems: string[] }> {
  const answer = await fetch(`http://127.0.0.1:${gateway.adminPort}/readyz`)
  const { problems } = (await answer.json()) as { problems: string[] }
  return { status: answer.status, problems }
}

/** Waits until `/readyz` and the log have a line that begins so. @returns The line. */
async function expectProblem(
  gateway: Awaited<ReturnType<typeof startGateway>>,
  start: string,
): Promise<string> {
  let line: string | undefined
  await waitUntil(`the problem ${start}`, async () => {
    const { status, problems } = await readiness(gateway)
    line = problems.find((problem) => problem.startsWith(start))
    return status === 503 && line !== undefined
  })
  await waitUntil('it is in the log', () => gateway.log().includes(JSON.stringify(line)))
  return line ?? ''
}

async function expectReady(gateway: TestGateway): Promise<void> {
  await waitUntil('the gateway is ready', async () => (await readiness(gateway)).status === 200)
}

/** A message goes up and comes back. */
async function expectToWork(gateway: TestGateway): Promise<void> {
  await expectReady(gateway)
  const subscriber = await open.tcp(gateway, 3)
  await subscriber.subscribe('a')
  const publisher = await open.tcp(gateway)
  await publisher.assertReply(['PUBLISH', 'a', 'x'], ':1\r\n')
  await subscriber.takeExactly('>3\r\n$7\r\nmessage\r\n$1\r\na\r\n$1\r\nx\r\n')
}

/** A server on a port of its own that answers as old servers do, or hands on to another port. */
class FrontDoor {
  readonly #server: Server
  port = 0
  /** Undefined: it answers each command as a Redis 5 answers HELLO. */
  target: number | undefined

  constructor() {
    this.#server = createServer((client) => {
      client.on('error', () => {})
      if (this.target === undefined) {
        client.on('data', () => client.write("-ERR unknown command 'HELLO'\r\n"))
        return
      }
      const server = connect(this.target, '127.0.0.1')
      server.on('error', () => client.destroy())
      client.pipe(server).pipe(client)
    })
  }

  async listen(): Promise<this> {
    this.port = await freePort()
    await new Promise<void>((resolve) => this.#server.listen(this.port, '127.0.0.1', resolve))
    onTestFinished(() => void this.#server.close())
    return this
  }
}

describe('a link', () => {
  describe('over TLS', () => {
    let certificates: Certificates
    let node: Node
    let tlsPort: number
    let password: string

    beforeAll(async () => {
      certificates = await makeCertificates()
      tlsPort = await freePort()
      const { server, ca } = certificates
      node = await Node.start({
        directives: [
          ...['--tls-port', `${tlsPort}`, '--tls-auth-clients', 'yes', '--tls-ca-cert-file', ca],
          ...['--tls-cert-file', server.cert, '--tls-key-file', server.key],
        ],
      })
      const rules = [...RULES.split(' '), ...setInfoRule(), '+config|get']
      await node.ask('ACL', 'SETUSER', 'gateways', 'on', '>secret', ...rules)
      password = join(folderWith({ password: 'secret' }, afterAll), 'password')
    })

    afterAll(async () => {
      await node?.stop()
      certificates?.remove()
    })

    function directives(own: Directives = {}): Directives {
      const { ca, client } = certificates
      return {
        'upstream-tls-ca-cert-file': ca,
        'upstream-tls-cert-file': client.cert,
        'upstream-tls-key-file': client.key,
        'upstream-user': 'gateways',
        'upstream-password-file': password,
        ...own,
      }
    }

    test('presents its certificate, and logs in as a user with the commands of respcast upstream-user', async () => {
      const gateway = await startGateway(`rediss://127.0.0.1:${tlsPort}`, directives())
      await expectToWork(gateway)
      const denied = await node.ask('ACL', 'LOG')
      expect(denied).toEqual([])
    })

    test('asks for the host by name, if it is named so', async () => {
      await expectToWork(await startGateway(`rediss://localhost:${tlsPort}`, directives()))
    })

    test.each([
      [
        'a certificate of a stranger',
        () => ({ 'upstream-tls-ca-cert-file': certificates.stranger.cert }),
        'upstream-tls-ca-cert-file: the certificate of <node> is signed by an untrusted CA',
      ],
      [
        'a certificate for another name',
        () => ({ 'upstream-tls-server-name': 'redis.example' }),
        'upstream-tls-server-name: the certificate of <node> does not match the hostname',
      ],
      [
        'no certificate of its own',
        () => ({ 'upstream-tls-cert-file': '', 'upstream-tls-key-file': '' }),
        'upstream-tls-cert-file: <node> requires a trusted client certificate',
      ],
      [
        'a certificate of its own that the node does not trust',
        () => ({
          'upstream-tls-cert-file': certificates.stranger.cert,
          'upstream-tls-key-file': certificates.stranger.key,
        }),
        'upstream-tls-cert-file: <node> requires a trusted client certificate',
      ],
    ])('says what is wrong: %s', async (_name, own, problem) => {
      const gateway = await startGateway(`rediss://127.0.0.1:${tlsPort}`, directives(own()))
      await expectProblem(gateway, problem.replace('<node>', `127.0.0.1:${tlsPort}`))
    })

    test('says that there is no TLS on a plain port', async () => {
      const gateway = await startGateway(`rediss://127.0.0.1:${node.port}`, directives())
      await expectProblem(
        gateway,
        `upstream: 127.0.0.1:${node.port} did not complete the TLS handshake`,
      )
    })
  })

  test('that is refused for its password is there as soon as the file has the right one', async () => {
    const node = await startNode()
    await node.ask('CONFIG', 'SET', 'requirepass', 'right')
    const folder = folderWith({ password: 'wrong\n' })
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`, {
      'upstream-password-file': join(folder, 'password'),
    })
    expect(await expectProblem(gateway, 'upstream-password-file: ')).toBe(
      `upstream-password-file: 127.0.0.1:${node.port} rejected the username or password: check upstream-user and the password file`,
    )
    writeFileSync(join(folder, 'password'), 'right\n')
    await expectToWork(gateway)
  })

  test.each([
    ['PUBLISH', ['-publish'], ['+publish']],
    ['the channel of its beacons', ['resetchannels', '&app:*'], ['allchannels']],
    ['SUBSCRIBE', ['-subscribe'], ['+subscribe']],
    ['INFO', ['-info'], ['+info']],
  ])('whose user may not use %s says so until he may', async (name, less, more) => {
    const node = await startNode()
    const rules = ['on', '>secret', ...RULES.split(' '), ...less]
    await node.ask('ACL', 'SETUSER', 'gateways', ...rules)
    const folder = folderWith({ password: 'secret' })
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`, {
      'upstream-user': 'gateways',
      'upstream-password-file': join(folder, 'password'),
    })
    const verb = name === 'INFO' ? 'rejected INFO' : 'denied access'
    const problem = await expectProblem(gateway, `upstream-user: 127.0.0.1:${node.port} ${verb}`)
    expect(problem).toMatch(
      /: grant this user (the commands and channels that respcast upstream-user prints|\+info)/,
    )
    await node.ask('ACL', 'SETUSER', 'gateways', ...more)
    await expectToWork(gateway)
  })

  test('works without ROLE, CONFIG, CLIENT and PSUBSCRIBE, and notices a demotion', async () => {
    const lacking = ['ROLE', 'CONFIG', 'CLIENT', 'PSUBSCRIBE']
    const node = await startNode(lacking.flatMap((name) => ['--rename-command', name, '']))
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`)
    await waitUntil('ROLE was rejected and HELLO was asked instead', async () =>
      /cmdstat_hello:calls=[4-9]/.test(textOf(await node.ask('INFO', 'commandstats'))),
    )
    const client = await open.tcp(gateway, 3)
    await expectReady(gateway)
    client.command('PSUBSCRIBE', 'b*')
    expect(await client.takeLine()).toMatch(/^-ERR /)
    await expectToWork(gateway)
    await node.ask('REPLICAOF', '127.0.0.1', `${await freePort()}`)
    await expectProblem(gateway, `upstream: 127.0.0.1:${node.port} is a replica`)
  })

  test('works without shard channels, ROLE and WAIT', async () => {
    const lacking = ['SSUBSCRIBE', 'SUNSUBSCRIBE', 'SPUBLISH', 'ROLE', 'WAIT']
    const node = await startNode(lacking.flatMap((name) => ['--rename-command', name, '']))
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`)
    const client = await open.tcp(gateway, 3)
    await expectReady(gateway)
    for (const words of [
      ['SSUBSCRIBE', 's'],
      ['SPUBLISH', 's', 'x'],
    ]) {
      client.command(...words)
      expect(await client.takeLine()).toMatch(/^-ERR /)
    }
    await client.assertReply(['ACL', 'SETUSER', 'shared'], '+OK\r\n')
    await expectToWork(gateway)
  })

  test.each<[string, Directives]>([
    ['0', {}],
    ['100mb', { 'upstream-control': 'no' }],
  ])('accepts allkeys-lru with maxmemory %s and %j', async (maxmemory, directives) => {
    const node = await startNode(['--maxmemory-policy', 'allkeys-lru', '--maxmemory', maxmemory])
    await expectToWork(await startGateway(`redis://127.0.0.1:${node.port}`, directives))
  })

  test('sends a new password on every open connection, also to the sentinel of prod:cache', async () => {
    const node = await startNode()
    const sentinel = await Node.start({
      isSentinel: true,
      configuration: `sentinel monitor prod:cache 127.0.0.1 ${node.port} 1\n`,
    })
    onTestFinished(() => sentinel.stop())
    const servers = [node, sentinel]
    const setUser = (...rules: string[]) =>
      Promise.all(servers.map((server) => server.ask('ACL', 'SETUSER', 'gateways', ...rules)))
    // Sorted, because the server's cron rotates its client list.
    const connectionsOf = async (server: Node): Promise<string[]> => {
      const list = textOf(await server.ask('CLIENT', 'LIST'))
      return (list.match(/^id=\d+(?= .* user=gateways )/gm) ?? []).toSorted()
    }
    await setUser('on', '>first', '~*', '&*', '+@all')
    const file = join(folderWith({ password: 'first' }), 'password')
    const gateway = await startGateway(`redis+sentinel://127.0.0.1:${sentinel.port}/prod:cache`, {
      'upstream-user': 'gateways',
      'upstream-password-file': file,
      'upstream-sentinel-user': 'gateways',
      'upstream-sentinel-password-file': file,
      history: 'room:*',
      presence: 'room:*',
    })
    await expectReady(gateway)
    const before = await Promise.all(servers.map(connectionsOf))

    await setUser('resetpass', '>second')
    writeFileSync(file, 'second\n')
    const accepted = (): string[] =>
      gateway
        .log()
        .split('\n')
        .filter((line) => line.includes('accepted the new password'))
    await waitUntil(
      'every connection has logged in again',
      () => accepted().length === before.flat().length,
    )
    const roles = accepted().map((line) => (JSON.parse(line) as { role: string }).role)
    expect(new Set(roles)).toEqual(
      new Set(['command', 'subscriber', 'control', 'data', 'sentinel']),
    )
    expect(textOf(await node.ask('INFO', 'commandstats'))).toContain(
      `cmdstat_auth:calls=${before[0]?.length},`,
    )
    await expectToWork(gateway)
    expect(await Promise.all(servers.map(connectionsOf))).toEqual(before)
  })

  test('names a blocking script at connect', async () => {
    const node = await startNode(['--busy-reply-threshold', '1'])
    const script = node.ask('EVAL', 'while true do end', '0').catch(String)
    await waitUntil('the script blocks', async () =>
      /BUSY/.test(await node.ask('PING').then(String, String)),
    )
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`)
    const problem = await expectProblem(
      gateway,
      `upstream: 127.0.0.1:${node.port} is not ready: BUSY`,
    )
    expect(problem).toContain('a script is blocking the upstream')
    await node.ask('SCRIPT', 'KILL')
    await script
    await expectToWork(gateway)
  })

  test.each([
    [
      'MISCONF',
      'cannot write to its disk',
      async (node: Node) => {
        const [, dir] = (await node.ask('CONFIG', 'GET', 'dir')) as readonly Uint8Array[]
        rmSync(textOf(dir), { recursive: true })
        await node.ask('CONFIG', 'SET', 'save', '3600 1')
        await node.ask('BGSAVE')
      },
    ],
    [
      'NOREPLICAS',
      'fewer healthy replicas than min-replicas-to-write',
      async (node: Node) => {
        await node.ask('CONFIG', 'SET', 'min-replicas-to-write', '1')
      },
    ],
  ])('names %s as the reason why the lease is not renewed', async (code, cause, blockWrites) => {
    const node = await startNode()
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`, {
      'upstream-control-loss': 'open',
    })
    await expectReady(gateway)
    await blockWrites(node)
    const problem = await expectProblem(
      gateway,
      `upstream: a control plane command was rejected (${code}`,
    )
    expect(problem).toContain(cause)
    expect(problem).toContain('upstream-control-loss open')
    await (await open.tcp(gateway)).assertReply(['PUBLISH', 'a', 'x'], ':0\r\n')
  })

  test('names missing scripting, and works without it for Pub/Sub only', async () => {
    const node = await startNode([
      '--rename-command',
      'EVAL',
      '',
      '--rename-command',
      'EVALSHA',
      '',
    ])
    const upstream = `redis://127.0.0.1:${node.port}`
    const problem = await expectProblem(
      await startGateway(upstream),
      'upstream: a control plane command',
    )
    // Both are missing, and the problem names the one that was rejected last.
    expect(problem).toMatch(/'EVAL(SHA)?'\); the upstream lacks .* set 'upstream-control no'$/)
    await expectToWork(await startGateway(upstream, { 'upstream-control': 'no' }))
  })

  test('to a replica is up as soon as that is a master', async () => {
    const node = await startNode(['--replicaof', '127.0.0.1', `${await freePort()}`])
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`)
    await expectProblem(
      gateway,
      `upstream: 127.0.0.1:${node.port} is a replica, so published messages would be lost: use the address of its master, or redis+sentinel://`,
    )
    await node.ask('REPLICAOF', 'NO', 'ONE')
    await expectToWork(gateway)
  })

  test('to a server that evicts is up as soon as that does not', async () => {
    const node = await startNode(['--maxmemory-policy', 'allkeys-lru', '--maxmemory', '100mb'])
    const gateway = await startGateway(`redis://127.0.0.1:${node.port}`)
    await expectProblem(
      gateway,
      `upstream: 127.0.0.1:${node.port} has maxmemory-policy allkeys-lru, which can evict shared gateway state: set noeviction`,
    )
    await node.ask('CONFIG', 'SET', 'maxmemory-policy', 'noeviction')
    await expectToWork(gateway)
  })

  test('to another Respcast, or to a server of protocol 2, is up as soon as a Valkey is there', async () => {
    const node = await startNode()
    const other = await startServer()
    onTestFinished(() => other.stop())
    const door = await new FrontDoor().listen()
    const gateway = await startGateway(`redis://127.0.0.1:${door.port}`)
    await expectProblem(
      gateway,
      `upstream: 127.0.0.1:${door.port} supports only RESP2: Redis 7.0 or later, or Valkey, is required`,
    )
    door.target = other.port
    await expectProblem(
      gateway,
      `upstream: 127.0.0.1:${door.port} is a Respcast gateway, which would create a message loop: use the address of Redis or Valkey`,
    )
    door.target = node.port
    await expectToWork(gateway)
  })

  test('to a sentinel that was meant to be a Redis, and the other way round, says so', async () => {
    const trio = await startStableTrio()
    onTestFinished(() => trio.stop())
    const sentinel = trio.sentinels[0]?.port
    const alone = await startGateway(`redis://127.0.0.1:${sentinel}`)
    await expectProblem(
      alone,
      `upstream: 127.0.0.1:${sentinel} is a sentinel: use redis+sentinel:// and append the master name`,
    )
    const master = trio.nodes[0]?.port
    const followed = await startGateway(`redis+sentinel://127.0.0.1:${master}/main`)
    await expectProblem(
      followed,
      `upstream: 127.0.0.1:${master} is not a sentinel: list the sentinel addresses`,
    )
    const misnamed = await startGateway(trio.url.replace('/main', '/other'))
    await expectProblem(misnamed, "upstream: the sentinels do not monitor a master named 'other': ")
  })
})
