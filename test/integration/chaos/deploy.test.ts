import { test } from 'vitest'
import { deployChaos } from '../../chaos/deploy/deploy-chaos.ts'

const SMALL = { seed: 1, pages: 4, rate: 40, directives: ['warm-up no'] }

test.concurrent.for([
  ['standalone', ['clean', 'clean']],
  ['plugin', ['clean', 'clean']],
  ['standalone', ['backup', 'old-file', 'old-dir']],
] as const)('a %s server keeps its guarantees across %j', async ([server, faults], { expect }) => {
  const { violations } = await deployChaos({ ...SMALL, server, faults })
  expect(violations).toEqual([])
})

test.concurrent('the checker fails a clean restart that saves nothing', async ({ expect }) => {
  const directives = [...SMALL.directives, 'history-save no']
  const { violations } = await deployChaos({
    ...SMALL,
    server: 'standalone',
    faults: ['clean'],
    directives,
  })
  expect(violations.map(({ guarantee }) => guarantee)).toEqual(
    expect.arrayContaining(['no needless gap', 'whole answers']),
  )
})
