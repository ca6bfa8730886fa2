import { fastify } from 'fastify'
import { createServer } from 'node:http'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  outputOf,
  PAGE,
  startProject,
  testOperations,
  testPrograms,
  type Language,
} from '../../integration/backend-guide.suite.ts'
import { NPX, start } from '../../integration/publishing-guide.suite.ts'
import { blockUnder } from '../../support/manual/doc-block.ts'
import { freePort } from '../../support/network/free-port.ts'

/** Runs a script after the shell block of "Connect". */
const shell = (cwd: string, script: string, input = '') =>
  start('sh', ['-ec', blockUnder(PAGE, 'Connect', 'sh') + script], input, {
    cwd,
    env: { PATH: process.env['PATH'] },
  })

const runPython = (cwd: string, program: string) =>
  shell(cwd, 'exec /usr/bin/python3 -u -', blockUnder(PAGE, 'Connect', 'python') + program)

const curl: Language = {
  start: ({ cwd }, heading, { position = '' } = {}) =>
    shell(cwd, `position=${position}\n${blockUnder(PAGE, heading, 'sh')}`),
  printLists: '',
}

const python: Language = {
  start: ({ cwd }, heading, { position = '', after = '' } = {}) =>
    runPython(
      cwd,
      [
        'from types import SimpleNamespace',
        `position = "${position}"`,
        'db = SimpleNamespace(position=lambda: position, save=print)',
        blockUnder(PAGE, heading, 'python'),
        after,
      ].join('\n'),
    ),
  printLists: 'for each in {"messages": messages}, {"members": members}: print(json.dumps(each))',
}

describe(`${PAGE} with curl`, () => {
  testOperations(curl)

  test('sets up a hook, reads a message, and fails with the body of an error', async () => {
    const project = await startProject({
      hookPort: await freePort(),
      setUp: (cwd, script) => outputOf(start('sh', ['-ec', NPX + script], '', { cwd })),
    })
    const handler = project.backend.hook(() => ({ payload: 'checked' }))
    const hook = createServer((request, response) => handler(request, response))
    onTestFinished(() => void hook.close())
    await new Promise<void>((resolve) => hook.listen(project.hookPort, '127.0.0.1', resolve))
    await project.send(await project.tokenOf('42'))

    expect(JSON.parse(await outputOf(curl.start(project, 'Consume messages')))).toMatchObject({
      messages: [{ payload: 'checked', subject: '42' }],
    })
    await expect(outputOf(shell(project.cwd, 'api ban {}'))).rejects.toThrow('"BADREQUEST"')
  })

  test('fails if a proxy redirects a call to its login page', async () => {
    const project = await startProject()
    const proxy = fastify({ forceCloseConnections: true })
      .post('/api/ban', (_request, reply) => reply.redirect('/login'))
      .get('/login', () => 'Sign in')
    onTestFinished(() => proxy.close())
    project.setUrl(await proxy.listen({ host: '127.0.0.1', port: 0 }))
    const script = `api ban '{"user":"42"}' || echo "exit $?"`
    expect(await outputOf(shell(project.cwd, script))).toContain('exit 47')
  })
})

describe(`${PAGE} in Python`, () => {
  testOperations(python)
  testPrograms(python)

  test('publishes once through four failures, and does not retry a permanent error', async () => {
    const project = await startProject()
    let calls = 0
    // It forwards every request, and loses the first four responses.
    const proxy = fastify({ forceCloseConnections: true }).post(
      '/api/:operation',
      async (request, reply) => {
        const call = ++calls
        const names = ['authorization', 'content-type', 'idempotency-key']
        const response = await fetch(project.url + request.url, {
          method: 'POST',
          headers: Object.fromEntries(names.map((name) => [name, String(request.headers[name])])),
          body: JSON.stringify(request.body),
        })
        if (call === 1) return reply.hijack()
        if (call === 2) return reply.hijack().raw.destroy()
        if (call === 3) return reply.code(502).send('<h1>Bad Gateway</h1>')
        if (call === 4)
          return reply.code(503).send({ error: { code: 'TRYAGAIN', message: '', retry: true } })
        return reply.code(response.status).send(await response.text())
      },
    )
    onTestFinished(() => proxy.close())
    project.setUrl(await proxy.listen({ host: '127.0.0.1', port: 0 }))

    await outputOf(runPython(project.cwd, 'api("publish", 5, channel="room:7", payload="once")'))
    expect([calls, await project.kept()]).toEqual([5, ['once']])
    await outputOf(python.start(project, 'Handle errors'))
    expect(calls).toBe(6)
  })
})
