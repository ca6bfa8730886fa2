import { expect, test } from 'vitest'
import { folderWith } from '../../support/folder.ts'
import { freePort } from '../../support/free-port.ts'
import { opener } from '../../support/opened.ts'
import { respcast } from '../../support/process.ts'
import { argvOf } from '../../support/settings.ts'

const open = opener()

test('a server that respcast init has configured lets its first token in', async () => {
  const cwd = folderWith()
  await respcast(open, ['init'], { cwd }).ended
  const port = String(await freePort())
  const ports = argvOf({ port: '0', 'admin-port': '0', 'http-port': port })
  await respcast(open, ['respcast.conf', ...ports], { cwd }).says('ready to accept connections')
  const mint = ['token', 'mint', 'respcast.conf', '--sub', '42', '--role', 'member']
  const { output: token } = await respcast(open, mint, { cwd }).ended
  const answer = await fetch(`http://127.0.0.1:${port}/publish/typing:42`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token.trim()}` },
  })
  expect(await answer.json()).toEqual({ receivers: 0 })
})
