import { expect, onTestFinished, test } from 'vitest'
import { prepareOperations } from '../../../../server/net/api/run.ts'
import { OPERATION_NAMES, operationOf } from '../../../../shared/operations/table.ts'
import { startServer } from '../../../support/server.ts'
import { apiClient, basic } from '../../../support/wire/api-client.ts'
import { ask } from '../../../support/wire/ask.ts'
import { connectRaw } from '../../../support/wire/resp-client.ts'

const BAN = ['ban', { user: '42', seconds: 3600, reason: 'spam' }]

/** The call that gives an example something to find. */
const BEFORE = {
  unban: BAN,
  revocations: BAN,
  audit: BAN,
  undo: BAN,
  unmute: ['mute', { channel: 'room:7', user: '42' }],
  openChannel: ['closeChannel', { channel: 'room:7' }],
}

/** Values that differ from run to run. */
const VARYING = ['position', 'room:7', 'time', 'at', 'untilMs', 'id', 'client', 'address']
const stable = (result) =>
  JSON.parse(
    JSON.stringify(result, (name, value) => (VARYING.includes(name) ? typeof value : value)),
  )

test.each(OPERATION_NAMES)('the example of %s gets the documented response', async (name) => {
  const server = await startServer({
    directives: {
      history: [['room:*', 'sender', 'yes']],
      presence: 'room:*',
      user: ['backend on >secret &* +@all'.split(' ')],
    },
  })
  onTestFinished(() => server.stop())
  const call = async (...request) =>
    (await apiClient(server.adminPort, basic('backend', 'secret'))(...request)).json
  const page = await connectRaw(server.port)
  onTestFinished(() => page.destroy())
  const grants = { channels: ['room:7'], presence: ['room:7'], info: { name: 'Ann' } }
  await ask(page, 'HELLO', '3', 'AUTH', 'jwt', await server.mint('42', grants))
  await ask(page, 'PUBLISH', 'room:7', 'hello')
  await ask(page, 'SUBSCRIBE', 'room:7')
  if (name in BEFORE) await call(...BEFORE[name])

  const { example, exampleResult, result } = operationOf(name)
  const input = { ...example }
  if (name === 'undo') input.id = (await call('revocations', {})).revocations[0].id
  if (name === 'deleteMessage')
    input.position = (await call('history', { channel: 'room:7' })).messages[0].position
  expect(stable(await call(name, input))).toEqual(stable(exampleResult))
  const validate = await prepareOperations()
  validate(result, exampleResult)
})
