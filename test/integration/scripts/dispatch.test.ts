import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { headerOf, PROGRAMS } from '../../../scripts/programs.mjs'

const DISPATCH = join(import.meta.dirname, '../../../scripts/dispatch.mjs')

function dispatch(...args: string[]): Promise<{ code: number | null; text: string }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [DISPATCH, ...args], (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, text: stdout + stderr }),
    )
  })
}

test.each([
  ['bench', 'latency'],
  ['measure', 'churn'],
  ['chaos', 'delivery'],
])('%s lists its programs, defaults to %s, and prints the help of each', async (script, first) => {
  const { code, text } = await dispatch(script, '--help')
  expect(code).toBe(0)
  expect(text).toMatch(new RegExp(`^  ${first} .* \\(default\\)$`, 'm'))
  const programs = PROGRAMS[script]
  expect(text.match(/(?<=^ {2})\S+/gm)).toEqual(programs.map(({ name }) => name))
  const last = programs.at(-1)
  expect(await dispatch(script, last.name, '--help')).toEqual({
    code: 0,
    text: `${headerOf(last.file)}\n`,
  })
  for (const { name, file } of programs) {
    expect(headerOf(file)).toContain(`npm run ${script} -- ${name}`)
    expect(headerOf(file)).not.toMatch(/^building |^ \*/m)
  }
})

test('an unknown name is an error that lists the names', async () => {
  const { code, text } = await dispatch('chaos', 'sock')
  expect(code).toBe(2)
  expect(text).toMatch(/^Unknown name 'sock'.*\n {2}soak /s)
})

test("passes options on, and exits with the program's code", async () => {
  const { code, text } = await dispatch('chaos', 'fuzz', '--nonsense')
  expect(code).toBe(1)
  expect(text).toContain("Unknown option '--nonsense'")
})
