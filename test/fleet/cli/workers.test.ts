import { once } from 'node:events'
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { makeCertificates } from '../../support/network/certificates.ts'
import { freePort } from '../../support/network/free-port.ts'
import { LineConnection } from '../../support/wire/line-connection.ts'
import { connectRaw, connectWebSocket } from '../../support/wire/resp-client.ts'
import { visitWithTls } from '../../support/wire/tls-session.ts'
import { askNode, textOf, waitUntil } from '../../support/topologies/ask-node.ts'
import { startStandalone, type Standalone } from '../../support/topologies/standalone.ts'
import { pidBehind, tokenOf, WorkerGroup } from '../../support/programs/worker-group.ts'
import { variant } from '../../support/variants.ts'

let upstream: Standalone

async function started(...lines: readonly string[]): Promise<WorkerGroup> {
  return (await WorkerGroup.create(upstream.url, lines)).start()
}

/** Sends a change. On a busy machine another worker may confirm it late, so the tests wait for its effect. */
async function change(connection: LineConnection, ...command: readonly string[]): Promise<void> {
  expect((await connection.ask(...command)).join()).not.toMatch(/^(ERR|TRYAGAIN|MISCONF|NOPERM)/)
}

function revoke(connection: LineConnection, sub: string): Promise<void> {
  return change(connection, 'TOKEN', 'REVOKE', 'SUB', sub, 'HARD', 'PERSIST')
}

/** Kills a worker, and waits until its replacement is ready. */
async function replace(group: WorkerGroup, index: number): Promise<void> {
  const pid = group.pidOf(index)
  process.kill(pid, 'SIGKILL')
  await waitUntil('the worker is restarted', () => group.pidOf(index) !== pid)
  await group.ready(index)
}

describe('Workers', () => {
  beforeAll(async () => {
    upstream = await startStandalone()
  })
  afterAll(() => upstream.stop())

  test('share their listeners, messages, presence and revocations', async () => {
    const group = await started('presence room:*', 'unixsocket resp.sock', 'pidfile pid')
    expect(readFileSync(group.path('pid'), 'utf8')).toBe(`${group.run.child.pid}\n`)
    expect(group.logged('ready to accept connections')).toMatchObject([{ workers: 2 }])

    const pids: number[] = []
    for (let i = 0; i < 20; i++) pids.push(await pidBehind(await LineConnection.open(group.port)))
    for (const index of [0, 1]) {
      expect(pids.filter((pid) => pid === group.pidOf(index)).length).toBeGreaterThanOrEqual(8)
    }
    const local = await connectRaw(group.path('resp.sock'))
    await local.assertPong()
    local.destroy()

    const admin = await group.connect(1)
    const ann = await tokenOf('ann')
    const sessions = [await group.connect(0, ann), await group.connect(1, ann)]
    const bob = await group.connect(0, await tokenOf('bob'))
    for (const { raw } of [...sessions, bob]) raw.command('SUBSCRIBE', 'room:1')
    await waitUntil('all have subscribed', () =>
      [...sessions, bob].every((session) => session.pushes('subscribe').length === 1),
    )
    await waitUntil('two members are present', async () =>
      (await admin.ask('PRESENCE', 'COUNT', 'room:1')).includes('2'),
    )
    await admin.ask('PUBLISH', 'room:1', 'hello')
    await waitUntil('all have the message', () =>
      sessions.every((session) => session.pushes('message').length === 1),
    )

    const url = `ws://127.0.0.1:${group.httpPort}/ws`
    const browsers = [await connectWebSocket(url), await connectWebSocket(url)]
    for (const browser of browsers) {
      browser.command('AUTH', 'jwt', ann)
      await waitUntil('the browser is logged in', () => browser.takeAll().includes('+OK'))
    }
    await revoke(admin, 'ann')
    await Promise.all([...sessions.map(({ raw }) => raw), ...browsers].map(({ closed }) => closed))
    expect(bob.raw.isClosed).toBe(false)

    const nodes = await admin.ask('RESPCAST', 'NODES')
    expect(nodes.join(' ')).toContain(`:${group.port}/1`)
    expect((await admin.ask('CONFIG', 'REWRITE')).join()).toContain('not available with workers')

    const other = await group.command('respcast.conf').ended
    expect(other.code).toBe(1)
    expect(other.errors).toMatch(/^respcast: dir: .* is in use by process [^\n]*\n$/)

    admin.raw.command('SHUTDOWN')
    expect(await group.run.ended).toMatchObject({ code: 0, errors: '' })
    expect(['pid', 'resp.sock'].filter((name) => existsSync(group.path(name)))).toEqual([])
  })

  test('keep one ACL file, and do not mistake it for an edit after a restart', async () => {
    const group = await started()
    const file = (): string => readFileSync(group.path('users.acl'), 'utf8')
    const [first, second] = [await group.connect(0), await group.connect(1)]
    const lists = async (connection: LineConnection, rule: string): Promise<boolean> =>
      (await connection.ask('ACL', 'LIST')).join().includes(rule)
    appendFileSync(group.path('users.acl'), 'user role:loaded off &loaded\n')
    await change(second, 'ACL', 'LOAD')
    await change(second, 'ACL', 'SETUSER', 'role:loaded', '&later')
    await waitUntil('the first worker has saved the role', () => file().includes('&later'))

    await change(first, 'ACL', 'SETUSER', 'app', 'on', '&old')
    await waitUntil('the second worker has the user', () => lists(second, '&old'))
    expect(await second.ask('ACL', 'SAVE')).toEqual(['OK'])
    expect(file()).toContain('&old')
    await change(first, 'ACL', 'SETUSER', 'app', 'resetchannels', '&new')
    await replace(group, 1)
    expect(await lists(await group.connect(1), '&new')).toBe(true)
    expect(await lists(first, '&new')).toBe(true)
  })

  test('replace a killed worker while followers lose nothing, and exit with a killed primary', async () => {
    const group = await started('history room:* count 100000')
    const [steady, moved] = [await group.connect(0), await group.connect(1)]
    await waitUntil('history is recorded', async () => {
      await askNode(upstream.node, 'PUBLISH', 'room:probe', 'probe')
      const ranges = [steady, moved].map((each) => each.ask('XRANGE', 'room:probe', '-', '+'))
      return (await Promise.all(ranges)).every((words) => words.includes('probe'))
    })
    // Killing a worker while the other's recorder is still joining would begin a new epoch.
    await waitUntil('both workers record', async () => {
      const info = textOf(await askNode({ port: group.port }, 'INFO', 'history'))
      return info.match(/state=(writing|standby)/g)?.length === 2
    })
    for (const follower of [steady, moved]) await follower.follow('room:1')
    const sent: string[] = []
    let isPublishing = true
    const publish = async (): Promise<void> => {
      if (!isPublishing) return
      sent.push(String(sent.length))
      await askNode(upstream.node, 'PUBLISH', 'room:1', String(sent.length - 1))
      await new Promise((resolve) => setTimeout(resolve, 5))
      return publish()
    }
    const publishing = publish()
    onTestFinished(() => void (isPublishing = false))
    await waitUntil('messages flow', () => moved.events.length > 10)

    await replace(group, 1)
    await moved.raw.closed
    const resumed = await group.connect(1)
    await resumed.follow('room:1', moved.position)
    isPublishing = false
    await publishing
    await waitUntil('both have the last message', () =>
      [steady, resumed].every(({ events }) => events.at(-1) === sent.at(-1)),
    )
    expect(steady.events).toEqual(sent)
    expect([...moved.events, ...resumed.events]).toEqual(sent)
    expect(group.logged('restarting worker')).toMatchObject([
      { worker: 1, reason: 'worker 1 exited with SIGKILL' },
    ])

    group.run.child.kill('SIGKILL')
    // The workers hold the output pipes, so these close only when all have exited.
    expect((await group.run.ended).code).toBeNull()
  })

  test('resume TLS sessions of each other, and a restarted one uses the rotated ticket key', async () => {
    const [certificates, port] = [await makeCertificates(), await freePort()]
    onTestFinished(() => certificates.remove())
    const { cert, key } = certificates.server
    const group = await WorkerGroup.create(upstream.url, [
      `tls-port ${port}`,
      `tls-cert-file ${cert}`,
      `tls-key-file ${key}`,
      'tls-auth-clients no',
      'tls-ticket-key-file tickets',
    ])
    writeFileSync(group.path('tickets'), 'a'.repeat(32))
    await group.start()
    const resumptions = async ({ ticket }) => {
      let count = 0
      for (let visit = 0; visit < 6; visit++)
        if ((await visitWithTls(port, ticket)).isResumed) count++
      return count
    }
    const old = await visitWithTls(port)
    expect(await resumptions(old)).toBe(6)

    writeFileSync(group.path('tickets'), 'b'.repeat(32))
    group.run.child.kill('SIGHUP')
    await waitUntil('both reload', () => group.logged('configuration reloaded').length === 2)
    await replace(group, 1)
    expect([await resumptions(old), await resumptions(await visitWithTls(port))]).toEqual([0, 6])
  })

  variant('rotate a secret file on SIGHUP to the primary or to one of them', async () => {
    const group = await WorkerGroup.create(upstream.url)
    const secret = readFileSync(group.path('secret'))
    await group.start()
    const token = await tokenOf('ann')
    for (const [content, reloads, reply, pid] of [
      ['b'.repeat(32), 2, /^WRONGPASS/, group.run.child.pid],
      [secret, 4, /^OK/, group.logged('worker started')[1].pid],
    ] as const) {
      writeFileSync(group.path('secret'), content)
      process.kill(Number(pid), 'SIGHUP')
      await waitUntil(
        'both reload',
        () => group.logged('configuration reloaded').length === reloads,
      )
      for (const index of [0, 1]) {
        const connection = await group.connect(index)
        expect((await connection.ask('AUTH', 'jwt', token)).join()).toMatch(reply)
      }
    }
  })

  test('reload on SIGHUP, and count a SIGTERM to all processes once', async () => {
    const group = await started('drain-grace-seconds 600')
    const connections = [await group.connect(0), await group.connect(1)]
    appendFileSync(group.path('respcast.conf'), 'slowlog-max-len 7\n')
    group.run.child.kill('SIGHUP')
    await waitUntil('both reload', () => group.logged('configuration reloaded').length === 2)
    expect(await group.command('healthcheck', 'respcast.conf').ended).toMatchObject({ code: 0 })

    process.kill(group.pidOf(1), 'SIGTERM')
    await waitUntil('one drains', () => group.logged('draining').length === 1)
    expect(await group.command('healthcheck', 'respcast.conf').ended).toMatchObject({ code: 1 })
    group.run.child.kill('SIGTERM')
    await waitUntil('both drain', () => group.logged('draining').length === 2)
    process.kill(group.pidOf(0), 'SIGTERM')
    // Each worker handles the reload after the signals before it.
    group.run.child.kill('SIGHUP')
    await waitUntil('both reload', () => group.logged('configuration reloaded').length === 4)
    for (const connection of connections) {
      expect(await connection.ask('CONFIG', 'GET', 'slowlog-max-len')).toContain('7')
    }
    expect(group.logged('received shutdown signal')).toHaveLength(2)
    expect(await group.stop()).toBe(0)
  })

  variant('end on the second signal even if one is suspended, and leave tombstones', async () => {
    const group = await started('drain-grace-seconds 600')
    const pid = group.pidOf(1)
    group.run.child.kill('SIGTERM')
    await waitUntil('both drain', () => group.logged('draining').length === 2)
    process.kill(pid, 'SIGSTOP')
    onTestFinished(() => {
      if (group.run.child.exitCode === null) process.kill(pid, 'SIGKILL')
    })
    group.run.child.kill('SIGTERM')
    await waitUntil('the primary exits', () => group.run.child.exitCode !== null)
    expect(await group.run.ended).toMatchObject({ code: 0, errors: '' })
    const stopped = await askNode(
      upstream.node,
      'HGET',
      `{respcast:n${group.port}}:state`,
      'stopped',
    )
    expect(textOf(stopped).match(/-[0-9a-f]{16}:/g)).toHaveLength(2)
  })

  variant('replace the registry entries of a killed server', async () => {
    const group = await started('upstream-lease 3')
    const ids = async (): Promise<string[]> => {
      const words = await (await LineConnection.open(group.port)).ask('RESPCAST', 'NODES')
      return words.filter((_word, at) => words[at - 1] === 'id')
    }
    await waitUntil('both are listed', async () => (await ids()).length === 2)
    const killed = await ids()
    group.run.child.kill('SIGKILL')
    await group.run.ended
    await group.start()
    const isNew = async () => (await ids()).map((id) => !killed.includes(id))
    await expect.poll(isNew, { interval: 200 }).toEqual([true, true])
  })

  variant(
    'keep revocations when their number changes, even if the upstream loses them',
    async () => {
      const group = await WorkerGroup.create(upstream.url, ['upstream-rejoin-wait 0'])
      const tokens = [await tokenOf('ann'), await tokenOf('bob')]
      const login = async (connection: LineConnection, token = ''): Promise<string> =>
        (await connection.ask('AUTH', 'jwt', token)).join()
      const restart = async (workers: number): Promise<void> => {
        expect(await group.stop()).toBe(0)
        await askNode(upstream.node, 'FLUSHALL')
        await group.start(workers)
      }
      await group.start(1)
      await revoke(await LineConnection.open(group.port), 'ann')
      await restart(2)
      const second = await group.connect(1)
      await waitUntil('the second worker rejects the token', async () =>
        /revoked/i.test(await login(await group.connect(1), tokens[0])),
      )
      await revoke(second, 'bob')
      expect(readFileSync(group.path('1', 'token-audit.log'), 'utf8')).toContain('bob')
      await waitUntil('the first worker rejects the token', async () =>
        /revoked/i.test(await login(await group.connect(0), tokens[1])),
      )
      await restart(1)
      expect(group.run.output()).not.toContain('removed worker')
      for (const token of tokens) {
        expect(await login(await LineConnection.open(group.port), token)).toMatch(/revoked/i)
      }
    },
  )

  test("end the command with one message if a later worker's port is in use", async () => {
    const group = await WorkerGroup.create(upstream.url)
    const squatter = createServer().listen(group.adminPort + 1, '127.0.0.1')
    onTestFinished(() => void squatter.close())
    await once(squatter, 'listening')
    const { code, errors } = await group.command('respcast.conf').ended
    expect(code).toBe(1)
    expect(errors).toMatch(/^respcast: admin-port: [^\n]*EADDRINUSE[^\n]*\n$/)
    expect(errors).toContain(`:${group.adminPort + 1}`)
  })

  test('are rejected without an upstream', async () => {
    const group = await WorkerGroup.create(upstream.url)
    writeFileSync(group.path('respcast.conf'), 'workers 2\n')
    const { code, errors } = await group.command('respcast.conf').ended
    expect(code).toBe(1)
    expect(errors).toContain('run a local Valkey')
  })
})
