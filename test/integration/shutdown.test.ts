import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Redis } from 'ioredis'
import { describe, expect, test, vi } from 'vitest'
import { EVENT_FEED } from '../../shared/protocol/event-channels.ts'
import { closesAfterTheApplication } from './shutdown.suite.ts'
import { folderWith } from '../support/folder.ts'
import { freePort } from '../support/network/free-port.ts'
import {
  embedIn,
  hostApplication,
  hostDirectives,
} from '../support/application/host-application.ts'
import { HttpClient } from '../support/wire/http-client.ts'
import { LineConnection } from '../support/wire/line-connection.ts'
import { eventually, opener } from '../support/wire/opened.ts'
import { respcast, ROOT } from '../support/process.ts'
import { argvOf } from '../support/core/settings.ts'

const open = opener()

const PLUGIN = pathToFileURL(join(ROOT, 'dist/server/embed.js')).href

function runProgram(program: string) {
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: ROOT })
  open.onEnd(() => void child.kill('SIGKILL'))
  return child
}

/** A stock client that does not reconnect. */
function redisAt(port: number, login = {}): Redis {
  const redis = new Redis({ host: '127.0.0.1', port, retryStrategy: () => null, ...login })
  open.onEnd(() => redis.disconnect())
  return redis.on('error', () => {})
}

/** Reads a channel one message at a time, until the connection closes. */
async function work(redis: Redis, channel: string, from: string, read: string[]): Promise<void> {
  for (let position = from; ;) {
    const reply = await redis
      .xread('COUNT', 1, 'BLOCK', 0, 'STREAMS', channel, position)
      .catch(() => null)
    const [entry] = reply?.[0]?.[1] ?? []
    if (!entry) return
    position = entry[0]
    read.push(entry[1][1]!)
  }
}

describe('a stop', () => {
  test('delivers the message that a hook is deciding about, and takes no further one', async () => {
    const server = await open.server()
    const backend = redisAt(server.port)
    await backend.ping()
    const http = new HttpClient(server.httpPort)
    open.onEnd(() => http.close())
    const seen: string[] = []
    server.core.hooks.add('room:*', 'test', async ({ payload }) => {
      seen.push(payload)
      await eventually('it stops', () => server.core.admission.closing)
      // Rejects if the listener has closed before the pages.
      await http.post('/publish/room:1', 'x')
      await backend.publish('room:1', 'from the hook')
    })
    const reader = await open.session(server, 'bob', { channels: ['*'] })
    await reader.subscribe('room:1')
    const page = await open.session(server, 'ann', { channels: ['*'] })
    for (const payload of ['first', 'second']) page.command('PUBLISH', 'room:1', payload)
    await eventually('the hook is called', () => seen.length > 0)
    await Promise.all([server.gateway.stop(), page.closed, reader.closed])
    expect([seen, page.takeAll()]).toEqual([['first'], ':1\r\n'])
    expect(reader.takeAll()).toMatch(/from the hook.*first\r\n$/s)
  })

  test('lets a worker catch up, and read that the members have left', async () => {
    const directives = {
      history: [[EVENT_FEED]],
      presence: [['room:*']],
      'notify-events': 'members feed',
    }
    const server = await open.server({ directives })
    for (const sub of ['ann', 'bob', 'cy'])
      await (await open.session(server, sub, { channels: ['*'] })).subscribe('room:1')
    const read: string[] = []
    const worked = work(redisAt(server.port), EVENT_FEED, '0', read)
    await eventually('the worker reads', () => read.length > 0)
    await Promise.all([server.gateway.stop(), worked])
    expect(read.map((json) => JSON.parse(json).type).join()).toBe(
      'join,join,join,leave,leave,leave',
    )
  })

  test('does not keep a single page away', async () => {
    const server = await open.server()
    const page = await open.session(server, 'ann', {})
    await server.gateway.stop()
    expect(await page.closed).toEqual({
      code: 4503,
      reason: expect.stringMatching(/^draining\|0\|/),
    })
  })
})

describe('a server with the files of init', () => {
  async function initialized(line = '') {
    const cwd = folderWith()
    await respcast(open, ['init'], { cwd }).ended
    appendFileSync(join(cwd, 'respcast.conf'), `history room:* count 100000\n${line}\n`)
    const port = await freePort()
    const password = readFileSync(join(cwd, 'backend-password'), 'utf8').trim()
    const ports = argvOf({ port: `${port}`, 'admin-port': '0', 'http-port': '0' })
    const run = () => respcast(open, ['respcast.conf', ...ports], { cwd })
    const start = async () => {
      const started = run()
      await started.says('ready to accept connections')
      return started
    }
    return { port, run, start, connect: () => redisAt(port, { username: 'backend', password }) }
  }

  test.each([
    ['stops without a drain', '', false],
    ['drains if that is configured', 'drain-grace-seconds 0\ndrain-seconds 1', true],
  ])('%s, and a worker gets every acknowledged message', async (_, line, drains) => {
    const { start, connect } = await initialized(line)
    const run = await start()
    const [read, acknowledged]: [string[], string[]] = [[], []]
    const worked = work(connect(), 'room:1', '0', read)
    const published = ['a', 'b', 'c'].map(async (name) => {
      const redis = connect()
      for (let count = 0; ; count++) {
        await redis.publish('room:1', `${name}${count}`)
        acknowledged.push(`${name}${count}`)
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
    })
    const ended = Promise.allSettled([worked, ...published])
    await eventually('the worker reads', () => read.length > 10)
    run.child.kill('SIGTERM')
    await ended
    const { code, output } = await run.ended
    expect([code, output.includes('"draining"')]).toEqual([0, drains])
    expect(read).toEqual(expect.arrayContaining(acknowledged))
  })

  test('keeps its history through a doubled signal, a failed start and a signal during the start', async () => {
    const { port, run, start, connect } = await initialized()
    const first = await start()
    const position = String(await connect().call('XPOSITION'))
    await connect().publish('room:1', 'hello')
    first.child.kill('SIGINT')
    first.child.kill('SIGTERM')
    await first.ended

    const other = createServer().listen(port, '127.0.0.1')
    expect(await run().ended).toMatchObject({ code: 1 })
    await once(other.close(), 'close')

    const interrupted = run()
    await interrupted.says('history: loaded')
    interrupted.child.kill('SIGTERM')
    await interrupted.ended

    await start()
    expect((await connect().xread('STREAMS', 'room:1', position))?.flat(4)).toContain('hello')
  })
})

describe('the plugin', () => {
  closesAfterTheApplication(async () => ({ 'history-save': 'yes' }))

  test('warns of a damaged snapshot in an application without a logger', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    open.onEnd(() => warn.mockRestore())
    const directives = hostDirectives()
    appendFileSync(join(directives['dir']!, 'history.snapshot'), 'damaged')
    const app = hostApplication()
    await embedIn(app, { directives: { ...directives, 'history-save': true } })
    await app.listen({ port: 0, host: '127.0.0.1' })
    expect(warn.mock.calls[0]?.[0]).toContain('cannot load the snapshot')
  })

  test('keeps its history if a signal comes during the load', async () => {
    const port = await freePort()
    const directives = { ...hostDirectives(), port, history: 'room:*', 'history-save': true }
    const first = hostApplication()
    await embedIn(first, { directives })
    const position = await first.respcast.position('room:1')
    await first.respcast.publish('room:1', 'hello')
    await first.close()
    const child = runProgram(`
      import fastify from 'fastify'
      import { respcast } from '${PLUGIN}'
      process.on('newListener', (name) => name === 'SIGTERM' && process.kill(process.pid))
      await fastify().register(respcast, ${JSON.stringify({ directives })})`)
    expect(await once(child, 'exit')).toEqual([null, 'SIGTERM'])
    await embedIn(hostApplication(), { directives })
    expect((await LineConnection.follow(port, 'room:1', position)).events).toEqual(['hello'])
  })

  test('rejects a message that it can no longer save', async () => {
    const app = hostApplication()
    await embedIn(app, { directives: { history: 'room:*', 'history-save': true } })
    await app.close()
    await expect(app.respcast.publish('room:1', 'late')).rejects.toMatchObject({
      code: 'STOPPED',
    })
  })

  test.each([
    ['without a signal listener', '', [null, 'SIGTERM'], ['hello']],
    ['that exits at once', `process.on('SIGTERM', () => process.exit(1))`, [1, null], ['hello']],
    ['that throws', `process.on('SIGTERM', () => { throw new Error() })`, [1, null], ['hello']],
    [
      'that raises the signal again if no other listener is there',
      `process.on('SIGTERM', function last() {
        if (process.listenerCount('SIGTERM') === 1) process.off('SIGTERM', last).kill(process.pid)
      })`,
      [null, 'SIGTERM'],
      ['hello'],
    ],
    [
      'whose parent repeats the signal just as that listener is removed',
      `let repeats = 0
      const repeat = (name) => name === 'SIGTERM' && repeats-- > 0 && process.kill(process.pid)
      for (const each of process.listeners('removeListener'))
        process.off('removeListener', each).on('removeListener', each).on('removeListener', repeat)
      process.on('SIGTERM', function last() {
        repeats = 2
        process.off('SIGTERM', last)
      })`,
      [null, 'SIGTERM'],
      ['hello'],
    ],
    [
      'with its own',
      `process.once('SIGTERM', () => setTimeout(() => app.respcast.publish('room:1', 'bye').then(() => app.close()), 100))`,
      [0, null],
      ['hello', 'bye'],
    ],
  ])('saves at SIGTERM in an application %s', async (_, line, exit, payloads) => {
    const port = await freePort()
    const directives = { ...hostDirectives(), port, history: 'room:*', 'history-save': true }
    // The import comes after the application, as with @fastify/autoload.
    const program = `
      import fastify from 'fastify'
      const app = fastify()
      const { respcast } = await import('${PLUGIN}')
      await app.register(respcast, ${JSON.stringify({ directives })})
      ${line}
      await app.ready()
      const position = await app.respcast.position('room:1')
      await app.respcast.publish('room:1', 'hello')
      console.log(position)`
    const child = runProgram(program)
    const position = String(await once(child.stdout, 'data')).trim()
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual(exit)
    await embedIn(hostApplication(), { directives })
    expect((await LineConnection.follow(port, 'room:1', position)).events).toEqual(payloads)
  })
})
