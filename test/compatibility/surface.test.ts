import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findDirective } from '../../server/config/directives.ts'
import { folderWith } from '../support/folder.ts'
import { run } from '../support/packaged.ts'
import { ROOT } from '../support/process.ts'
import { compile, createApplication } from './support/application.ts'
import { createDataDirectory } from './support/data-directory.ts'
import { readFixture, releases } from './support/releases.ts'
import { ServerProcess } from './support/server.ts'
import { commandsOf, metricsOf, requestAll, type Surface } from './support/surface.ts'

const dir = folderWith({}, afterAll)
let server: ServerProcess

beforeAll(async () => {
  createDataDirectory(dir)
  server = await ServerProcess.start({ root: ROOT, dir })
  return () => server.stop()
})

function missing(recorded: readonly string[], current: readonly string[]): string[] {
  return recorded.filter((name) => !current.includes(name))
}

describe.each(releases())('the current version keeps, of $name,', ({ name }) => {
  const surface = readFixture(name, 'surface.json') as Surface

  test('every export, in the declarations and at run time', async () => {
    const folder = folderWith()
    createApplication(folder)
    const imports = Object.entries(surface.exports).map(([specifier, { values, types }], at) => {
      const aliased = (names: readonly string[]): string =>
        names.map((each) => `${each} as ${each}_${at}`).join(', ')
      return `
        export { ${aliased(values)} } from '${specifier}'
        export type { ${aliased(types)} } from '${specifier}'`
    })
    const program = `
      import { existsSync } from 'node:fs'
      ${imports.join('')}
      const files: string[] = ${JSON.stringify(surface.files)}
      console.log(JSON.stringify(files.filter((file) => existsSync(new URL(import.meta.resolve(file))))))`
    writeFileSync(join(folder, 'exports.ts'), program)
    await compile(folder, ['exports.ts'])
    const { stdout } = await run(folder, process.execPath, ['out/exports.js'])
    expect(JSON.parse(stdout)).toEqual(surface.files)
  })

  test('every directive', () => {
    expect(surface.directives.filter((each) => findDirective(each) === undefined)).toEqual([])
  })

  test('every command and subcommand', async () => {
    expect(missing(surface.commands, await commandsOf(server))).toEqual([])
  })

  test('every route', async () => {
    expect(await requestAll(server, surface.routes)).toEqual(surface.routes)
  })

  test('every metric, with its type', async () => {
    expect(missing(surface.metrics, await metricsOf(server))).toEqual([])
  })
})
