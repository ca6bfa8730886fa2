import { expect, test } from 'vitest'
import { commandHere } from '../../../support/process.ts'
import { opener } from '../../../support/wire/opened.ts'

const open = opener()

test.each([
  ['org:12:*', [], 1],
  ['org.12.*', [], 1],
  ['org:*:chat', [], 1],
  ['file:*.md', [], 0],
  ['org:12:*', ['--no-pattern'], 0],
  ['org:12:*', ['--pattern', '--no-pattern'], 2],
])('close-channel %s %j ends with %i', async (channel, flags, code) => {
  const { port } = await open.server()
  const run = (...args: string[]) => commandHere([...args, '--port', `${port}`])
  expect(await run('close-channel', channel, ...flags)).toMatchObject({ code })
  const { output } = await run('open-channel', channel, '--json')
  expect(JSON.parse(output)).toEqual({ lifted: flags.includes('--pattern') ? 0 : 1 })
})
