import { once } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Worker } from 'node:worker_threads'
import { build } from 'vite'
import { expect, onTestFinished, test } from 'vitest'
import { createApplication } from '../../../../compatibility/support/application.ts'
import { folderWith } from '../../../../support/folder.ts'
import { ROOT } from '../../../../support/process.ts'
import { run } from '../../../../support/programs/packaged.ts'
import { variants } from '../../../../support/variants.ts'

const built = (name) => pathToFileURL(join(ROOT, 'dist/server', name)).href

/** An application that runs the calls which it is sent. */
const PROGRAM = `
  import { createServer } from 'node:http'
  import { parentPort, workerData } from 'node:worker_threads'
  import { attach, embed } from '${built('embed.js')}'
  import { defineChannels } from '${built('backend.js')}'

  const { kind, dir } = workerData
  const options = { channels: defineChannels({ news: { history: true } }), directives: { dir } }
  const server = createServer(() => {})
  const started = kind === 'attach' ? attach(server, options) : Promise.resolve(embed(options))
  started.catch(() => {})
  if (kind !== 'job') await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve))
  parentPort.on('message', ([name, ...args]) =>
    started.then((respcast) => respcast[name](...args)).catch(({ code }) => code)
      .then((result) => parentPort.postMessage(result)))
  parentPort.postMessage('ready')
`

async function thread(dir, kind, NODE_ENV) {
  const options = { workerData: { kind, dir }, env: { NODE_ENV }, stderr: true, execArgv: [] }
  const worker = new Worker(join(dir, 'application.mjs'), options)
  onTestFinished(() => worker.terminate())
  await once(worker, 'message')
  async function call(...message) {
    worker.postMessage(message, [])
    return (await once(worker, 'message'))[0]
  }
  return { call, terminate: () => worker.terminate() }
}

const project = () => folderWith({ 'application.mjs': PROGRAM })

test('in development, a new thread with a server takes over, with the history', async () => {
  const dir = project()
  const old = await thread(dir, 'embed', 'development')
  await old.call('publish', 'news', 1)
  await thread(dir, 'job', 'development')
  expect(await old.call('publish', 'news', 2)).toBe(0)
  const next = await thread(dir, 'embed', 'development')
  expect(await next.call('history', 'news')).toMatchObject({ messages: { length: 2 } })
  expect(await old.call('publish', 'news', 3)).toBe('STOPPED')
})

test.each(variants(['attach', 'embed'], (kind) => kind === 'embed'))(
  'in production, a thread with %s keeps the folder until it is terminated, and the next one takes it then',
  async (kind) => {
    const dir = project()
    const old = await thread(dir, kind, 'production')
    await old.call('ban', 'mallory')
    const second = await thread(dir, kind, 'production')
    expect(await second.call('revocations')).toBe('ERR_DIR_IN_USE')
    expect(await old.call('publish', 'news', 1)).toBe(0)
    await old.terminate()
    await expect
      .poll(() => second.call('revocations'))
      .toMatchObject({ revocations: [{ user: 'jwt:mallory' }] })
  },
)

test.each(['workerd', 'edge-light'])(
  'a bundle for %s has every export, and embed names the separate server',
  async (condition) => {
    const root = folderWith({
      'entry.js': "export * from 'respcast'\nexport { default } from 'respcast'",
    })
    createApplication(root)
    await build({
      root,
      logLevel: 'silent',
      ssr: { target: 'webworker', noExternal: true, resolve: { conditions: [condition] } },
      build: { ssr: 'entry.js' },
    })
    const bundle = await import(join(root, 'dist/entry.js'))
    expect(Object.keys(bundle).toSorted()).toEqual(
      Object.keys(await import(built('embed.js'))).toSorted(),
    )
    expect(() => bundle.embed({})).toThrow(/an edge runtime.*separate server/)

    const program = "import { embed } from 'respcast'; console.log(embed.name)"
    const args = [`--conditions=${condition}`, '--input-type=module', '--eval', program]
    expect((await run(root, process.execPath, args)).stdout).toBe('embed\n')
  },
)
