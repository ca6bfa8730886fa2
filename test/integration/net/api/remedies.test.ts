import { expect, test } from 'vitest'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'
import { withRemedies } from '../../../../server/net/api/remedies.ts'
import { CHANNEL_DENIED } from '../../../../shared/protocol/texts.ts'
import { splitWords } from '../../../../shared/base/words.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import { ask } from '../../../support/wire/ask.ts'
import { folderWith } from '../../../support/folder.ts'
import { opener } from '../../../support/wire/opened.ts'
import { commandHere } from '../../../support/process.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'

const open = opener()

async function start() {
  const server = await open.server({ directives: { history: '* sender yes', presence: '*' } })
  const admin = await connectRaw(server.port)
  open.onEnd(() => admin.destroy())
  const post = apiClient(server.adminPort, basic('backend', 'pw'))
  const setRules = (rules: string) =>
    ask(admin, ...`ACL SETUSER backend reset on >pw ${rules}`.split(' '))
  /** Returns the error's message, after checking that its remedy works. */
  async function denial(rules: string, name: string, input: object): Promise<string> {
    await setRules(rules)
    const { code, message } = (await post(name, input)).json.error
    expect(code, name).toBe('NOPERM')
    const remedy = splitWords(message.slice(message.indexOf('ACL SETUSER'))) ?? []
    expect(await ask(admin, ...remedy), message).toBe('OK')
    expect((await post(name, input)).json.error?.code, message).not.toBe('NOPERM')
    return message
  }
  return { server, admin, setRules, denial }
}

test('every operation names the command rules that allow it', async () => {
  const { admin, denial } = await start()
  for (const name of OPERATION_NAMES)
    expect(await denial('&*', name, operationOf(name).example)).toContain('needs an administrator')
  await ask(admin, 'PUBLISH', 'a', 'kept')
  expect(await denial('&* +xscan +xrange', 'eraseHistory', { pattern: 'a' })).toContain('+xtrim')
})

test('the command line names them too', async () => {
  const { server, setRules } = await start()
  await setRules('&*')
  const args = `audit --port ${server.port} --user backend --password-file pw`.split(' ')
  const { errors } = await commandHere(args, folderWith({ pw: 'pw' }))
  expect(errors).toMatch(/needs an administrator.*ACL SETUSER backend \+respcast\|audit\n$/)
})

test.each([
  ['org:12:orders', '&org:12:orders'],
  ['a* +@all', String.raw`&a\*?+@all`],
])('a denial of %s names it, and the rule %s', async (channel, rule) => {
  const { denial } = await start()
  const payload = 'x'
  for (const [name, input] of [
    ['publish', { channel, payload }],
    ['publish', { channel, payload, id: '1' }],
    [
      'publish',
      {
        messages: [
          { channel: 'room:7', payload },
          { channel, payload },
        ],
      },
    ],
    ['position', { channel }],
    ['history', { channel }],
    ['read', { channels: { [channel]: '$' } }],
    ['read', { channels: { 'room:7': '$', [channel]: '$' } }],
    ['members', { channel }],
    ['deleteMessage', { channel, position: '1-1' }],
  ] as const) {
    expect(await denial('&room:* +@all', name, input)).toContain(
      `a channel: "${channel}". To allow it, run as an administrator: ACL SETUSER backend ${rule}`,
    )
  }
})

test('the remedy for a pattern has its command, and keeps its wildcards', async () => {
  const link = {
    user: 'backend',
    send: async () => ({ type: 'error', message: CHANNEL_DENIED }) as const,
  }
  expect(await withRemedies(link, ['psubscribe']).send(['PSUBSCRIBE', 'room:*'])).toMatchObject({
    message: expect.stringContaining('ACL SETUSER backend +psubscribe &room:*'),
  })
})
