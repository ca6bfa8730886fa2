import { describe, expect, test } from 'vitest'
import { findDirective } from '../../server/config/directives.ts'
import { readFixture, releases } from './support/releases.ts'
import { commandsOf, metricsOf, requestAll, type Surface } from './support/surface.ts'
import { newDirectory, serverForTest } from './support/test-servers.ts'

function missing(recorded: readonly string[], current: readonly string[]): string[] {
  return recorded.filter((name) => !current.includes(name))
}

// The exports need the compiler, so programs.test.ts checks them.
describe.each(releases())('the current version keeps, of $name,', (release) => {
  const { name, hasHistory, hasRecheck: exposesAdmin } = release
  const surface = readFixture(name, 'surface.json') as Surface

  test('every directive', () => {
    expect(surface.directives.filter((each) => findDirective(each) === undefined)).toEqual([])
  })

  test('every command and subcommand, route, and metric with its type', async () => {
    const server = await serverForTest({ dir: newDirectory({ hasHistory, exposesAdmin }) })
    expect.soft(missing(surface.commands, await commandsOf(server))).toEqual([])
    expect.soft(await requestAll(server, surface.routes)).toEqual(surface.routes)
    expect.soft(missing(surface.metrics, await metricsOf(server))).toEqual([])
  })
})
