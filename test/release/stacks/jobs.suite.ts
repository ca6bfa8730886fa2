import { rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { namedBlock } from '../../support/manual/named-blocks.ts'
import { freePort } from '../../support/network/free-port.ts'
import { GUIDE } from './application.ts'

const TSX = pathToFileURL(createRequire(import.meta.url).resolve('tsx')).href
const PASSWORD = { RESPCAST_PASSWORD: 'the-password-of-the-jobs' }

/** The call of `embed` in a block of the guide. */
const embedCallOf = (block) => /embed\(.*\)/s.exec(namedBlock(GUIDE, block))[0]

/** That of the section on operating, with its state in the application's folder. */
export const operatedCallOf = (port) =>
  embedCallOf('admin-port').replace('8081', port).replace('/var/lib/app', '.respcast/state')

/** Registers the tests of the other processes that load an application's module. */
export function describeJobs(context) {
  const { stack, open, deploy } = context

  test("the guide's worker reaches a page, and takes nothing from the site", async () => {
    const { app } = context
    app.edit(app.module, 'embed({ channels })', embedCallOf('job-api'))
    const { server, DATABASE } = await deploy(PASSWORD)
    const ann = await open(server, 'ann')
    await ann.expectViewers('ann')
    app.write(
      'worker.mts',
      namedBlock(GUIDE, 'worker.ts').replaceAll('src/lib/server', stack.serverFolder),
    )
    onTestFinished(() => rmSync(join(app.folder, 'worker.mts')))
    const variables = { ...PASSWORD, DATABASE, RESPCAST_URL: `${server.origin}/respcast` }
    const { stderr } = await app.run(`node --import ${TSX} worker.mts`, variables)
    await ann.expectRows('first', 'Imported overnight')
    expect(stderr + server.log()).not.toMatch(/Respcast(Warning|Error)/)
  })

  test.each(['dev', 'start'])('with %s, the first request can publish', async (command) => {
    const { app } = context
    if (command === 'start') await app.ensureBuilt()
    const server = await app.start(stack[command], { DATABASE: app.reset() }, 'add=early')
    // A request that had failed would have stored its row twice.
    await (await open(server, 'ann')).expectRows('first', 'early')
    expect(server.log()).not.toMatch(/Respcast(Warning|Error)/)
  })

  if (stack.isSinglePage) return
  test("a prerendered page with a snapshot writes nothing, also with the operator's port", async () => {
    const { app } = context
    const port = await freePort()
    app.edit(app.module, 'embed({ channels })', operatedCallOf(port))
    const DATABASE = app.reset()
    await app.run(stack.build)
    expect(app.hasState()).toBe(false)
    const server = await app.start(stack.start, { DATABASE })
    const html = await (await fetch(`${server.origin}/static`)).text()
    expect(html).toMatch(/rows from 1-\d{13}/)
    const consolePage = async () => (await fetch(`http://127.0.0.1:${port}/`)).text()
    await expect.poll(consolePage).toContain('<title>Respcast')

    const { stdout, stderr } = await app.run(stack.build)
    expect(stdout + stderr + server.log()).not.toMatch(/Respcast(Warning|Error)/)
  })
}
