import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { findDirective } from '../../server/foundation/config/directives.ts'
import { folderWith } from '../support/folder.ts'
import { ROOT } from '../support/process.ts'
import { run } from '../support/programs/packaged.ts'
import { compile, createApplication } from './support/application.ts'
import { previousRelease, readFixture, SURFACE } from './support/releases.ts'
import { commandsOf, metricsOf, requestAll, type Surface } from './support/surface.ts'
import { newDirectory, serverForTest } from './support/test-servers.ts'

/** Entry points and exports that the current version lacks on purpose. Empty this when you record a release. */
const REMOVED = []

function missing(recorded: readonly string[], current: readonly string[]): string[] {
  return recorded.filter((name) => !current.includes(name))
}

describe('the current version keeps, of the previous release,', () => {
  const surface = readFixture(previousRelease().name, SURFACE) as Surface

  test('every export and exported file, in the declarations and at run time', async () => {
    const folder = folderWith()
    createApplication(folder)
    const exports = missing(Object.keys(surface.exports), REMOVED).map((specifier, at) => {
      const { values, types } = surface.exports[specifier]
      const aliased = (names) => missing(names, REMOVED).map((name) => `${name} as ${name}_${at}`)
      return `
        export { ${aliased(values).join()} } from '${specifier}'
        export type { ${aliased(types).join()} } from '${specifier}'`
    })
    writeFileSync(
      join(folder, 'exports.ts'),
      `import { existsSync } from 'node:fs'
      ${exports.join('')}
      const files: string[] = ${JSON.stringify(surface.files)}
      console.log(JSON.stringify(files.filter((file) => existsSync(new URL(import.meta.resolve(file))))))`,
    )
    await compile(folder, ['exports.ts'])
    const { stdout } = await run(folder, process.execPath, ['out/exports.js'])
    expect(JSON.parse(stdout)).toEqual(surface.files)
  })

  test('every directive', () => {
    expect(surface.directives.filter((each) => findDirective(each) === undefined)).toEqual([])
  })

  test('every command and subcommand, route, and metric with its type', async () => {
    const dir = newDirectory({ hasHistory: true, exposesAdmin: true })
    const server = await serverForTest({ dir }, { RESPCAST_CONF_HTTP_PLAYGROUND: 'yes' })
    expect.soft(missing(surface.commands, await commandsOf(server))).toEqual([])
    expect.soft(await requestAll(server, surface.routes)).toEqual(surface.routes)
    expect.soft(missing(surface.metrics, await metricsOf(server))).toEqual([])
  })
})

test.each(REMOVED)('the changelog of the current version names the removed %s', (name) => {
  const releases = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8').split(/^## /m)
  expect(releases.find((text) => text.startsWith(`${manifest.version} `))).toContain(`\`${name}\``)
})
