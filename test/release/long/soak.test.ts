import { expect, test } from 'vitest'
import { run, SHELL } from '../../support/packaged.ts'
import { ROOT } from '../../support/process.ts'

test('a server survives a minute of hostile clients, and gives its memory back', async () => {
  const { stdout } = await run(ROOT, 'npm', ['run', 'chaos', '--', 'soak'], SHELL, 1_500_000)
  expect(stdout).toMatch(/^honest messages: [1-9]\d*, complaints: 0$/m)
})
