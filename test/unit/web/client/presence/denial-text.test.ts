import { expect, onTestFinished, test, vi } from 'vitest'
import { record, settle } from '../support/fake-server.ts'
import { online } from '../support/scenes.ts'

const NOPERM = "NOPERM User jwt:42 has no permissions to run the 'presence|watch' command"

test("a room that the token does not grant is printed without Redis' text, which its event keeps", async () => {
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined)
  onTestFinished(() => printed.mockRestore())
  const { server, client } = await online()
  client.presence('news')
  server.socket.receive(`-${NOPERM}\r\n`)
  await settle()
  const denials = record(client, 'denied')
  client.presence('sport')
  server.socket.receive(`-${NOPERM}\r\n`)
  await settle()
  expect(printed.mock.calls).toEqual([
    [expect.stringMatching(/^Respcast: presence of "news" is denied: the token does not grant it/)],
  ])
  expect(denials).toMatchObject([{ code: 'NOPERM', message: NOPERM }])
})
