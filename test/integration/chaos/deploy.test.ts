import { expect, test } from 'vitest'
import { deployChaos } from '../../chaos/deploy/deploy-chaos.ts'
import { variants } from '../../support/variants.ts'

const SMALL = { seed: 1, pages: 4, rate: 40, directives: [] }

test.each(
  variants([
    ['plugin', ['clean']],
    ['standalone', ['clean']],
    ['plugin', ['backup', 'old-file']],
  ] as const),
)('a %s server keeps its guarantees across %j', async (server, faults) => {
  const { violations } = await deployChaos({ ...SMALL, server, faults })
  expect(violations).toEqual([])
})

test('the checker fails a clean restart that saves nothing', async () => {
  const directives = ['history-save no']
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
