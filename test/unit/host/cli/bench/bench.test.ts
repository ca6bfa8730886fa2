import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { folderWith } from '../../../../support/folder.ts'
import { commandHere } from '../../../../support/process.ts'

test.each([
  ['--clients 0', 2, '--clients must be an integer'],
  ['--size 7', 2, '--size must be an integer from 8'],
  ['--duration soon', 2, '--duration must be a duration'],
  ['--clients 2 --channels 3', 2, '--channels must not exceed'],
  ['--rate 1000000 --duration 1h', 2, '--rate times --duration'],
  ['--prefix room:*', 2, 'without a wildcard'],
  ['missing.conf', 2, 'an existing configuration file'],
  ['ws://ann:hunter2@127.0.0.1', 2, 'must not contain a login'],
  ['ws://127.0.0.1/ws?token=hunter2', 2, 'a query'],
  ['--publish-to redis://:hunter2@127.0.0.1', 2, 'must not contain a password'],
  ['--publish-to redis+sentinel://127.0.0.1/a', 2, "the master's redis:// URL"],
  ['--publish-to upstream', 2, 'has no upstream'],
  ['--clients 1', 1, "Run this in the server's folder"],
])('bench %s fails without writing a file or repeating a secret', async (line, code, text) => {
  const cwd = folderWith()
  const outcome = await commandHere(['bench', ...line.split(' ')], cwd)
  expect(outcome).toEqual({ code, output: '', errors: expect.stringContaining(text) })
  expect(outcome.errors).not.toContain('hunter2')
  expect(readdirSync(cwd)).toEqual([])
})
