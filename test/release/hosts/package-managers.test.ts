import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, inject, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/network/free-port.ts'
import { pinned, run } from '../../support/programs/packaged.ts'
import { ENV, guideApplication, PATIENCE, SAVING, startProgram } from './guide-application.ts'

const tools = folderWith({ 'package.json': '{}' }, afterAll)
beforeAll(() =>
  run(tools, 'npm', ['install', '--no-audit', '@yarnpkg/cli-dist@4.19.0', 'pnpm@12.31.0']),
)

test.each(['yarn', 'pnpm'])('%s runs the guide and the command', async (name) => {
  const registry = (await run(tools, 'npm', ['config', 'get', 'registry'])).stdout.trim()
  const env = {
    ...ENV,
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_UNSAFE_HTTP_WHITELIST: new URL(registry).hostname,
    YARN_GLOBAL_FOLDER: join(tools, 'yarn'),
    YARN_ENABLE_TELEMETRY: '0',
  }
  const manager = join(tools, 'node_modules/.bin', name)
  const app = await guideApplication(SAVING)
  writeFileSync(join(app.folder, 'package.json'), '{}')
  await run(
    app.folder,
    manager,
    ['add', `respcast@file:${inject('tarballs').server}`, ...pinned('express')],
    env,
  )
  for (const step of [app.addState, app.expectState]) {
    const child = startProgram(app.folder, [manager, 'node', 'server.mjs'], env)
    const pid = await app.started()
    await step().finally(() => process.kill(pid))
    await expect.poll(() => child.exitCode).toBe(0)
  }

  const port = await freePort()
  const flags = `--port 0 --admin-port 0 --http-port ${port} --pidfile pid`.split(' ')
  const child = startProgram(app.folder, [manager, 'respcast', ...flags], env)
  const pid = () => Number(readFileSync(join(app.folder, '.respcast/pid'), 'utf8'))
  await expect.poll(pid, PATIENCE).toBeGreaterThan(0)
  const page = await fetch(`http://127.0.0.1:${port}/`)
    .then((response) => response.text())
    .finally(() => process.kill(pid()))
  expect(page).toContain('<title>')
  await expect.poll(() => child.exitCode).toBe(0)
})
