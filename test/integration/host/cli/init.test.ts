import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, test, vi } from 'vitest'
import { folderWith } from '../../../support/folder.ts'
import { freePort } from '../../../support/network/free-port.ts'
import { opener } from '../../../support/wire/opened.ts'
import { respcast } from '../../../support/process.ts'
import { argvOf } from '../../../support/core/settings.ts'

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

test('ioredis connects as its backend without a warning or a denied command', async () => {
  const cwd = folderWith()
  await respcast(open, ['init'], { cwd }).ended
  const server = await open.server({ directives: { aclfile: join(cwd, 'users.acl') } })
  const warn = vi.spyOn(console, 'warn')
  open.onEnd(() => warn.mockRestore())
  const password = readFileSync(join(cwd, 'backend-password'), 'utf8').trim()
  const redis = new Redis({ host: '127.0.0.1', port: server.port, username: 'backend', password })
  open.onEnd(() => redis.disconnect())
  expect(await redis.publish('news', 'hello')).toBe(0)
  expect([warn.mock.calls, server.gateway.core.aclLog.denied.command]).toEqual([[], 0])
})
