import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { ROOT } from '../../../../support/process.ts'
import { settle } from '../support/fake-server.ts'
import { pushPresence } from '../support/presence.ts'
import { online } from '../support/scenes.ts'

const PAGE = readFileSync(join(ROOT, 'docs/guides/presence.md'), 'utf8')
const SAMPLES = Array.from(PAGE.matchAll(/^```js\n(.*?)^```$/gms), ([, text = '']) => text)

test.each([
  ['showMembers', '1 online: 42', ''],
  ['showTyping', [expect.objectContaining({ subject: '42' })], []],
])("the guide's %s hides a denied room until it is live again", async (name, listed, hidden) => {
  const { server, client } = await online()
  const room = client.presence('room')
  const page = { subscribe: () => undefined, presence: () => room }
  let shown: unknown
  const show = (value: unknown): void => void (shown = value)
  runInNewContext(SAMPLES.find((text) => text.includes(name)) ?? '', {
    connect: () => page,
    client: page,
    document: { querySelector: () => null },
    show,
    draw: show,
  })
  const admit = (): void => {
    server.socket.receive('+OK\r\n')
    pushPresence(server, 'snapshot', 1, { 'jwt:42': ['{}', 'typing'] })
  }
  admit()
  expect(shown).toEqual(listed)

  server.socket.push('unwatch', 'room')
  await server.pass(1000)
  expect([room.status, room.members?.size, shown]).toEqual(['denied', 0, hidden])

  void room.retry()
  await settle()
  admit()
  expect(shown).toEqual(listed)
})
