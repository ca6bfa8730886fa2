import { expect, test } from 'vitest'
import { DURATIONS, TASKS, type Task } from '../../../../../../web/console/model/access/tasks.ts'
import { recordOf } from '../../../../../../web/console/model/reply.ts'
import { replyOf } from '../../../../../support/core/core-replies.ts'
import { TestCore } from '../../../../../support/core/test-core.ts'

const core = new TestCore({ 'jwt-leeway': '30' })
const send = (command: readonly string[]) => replyOf(core, ...command)
const INPUT = { user: 'jwt:42', channel: 'a*', seconds: 3600 }

test.each([
  ['signOut', 'SUB 42 FROM default'],
  ['ban', 'SUB 42 FROM default HARD TTL 3600'],
  ['mute', 'CHANNEL a\\* FOR SUB 42 FROM default ONLY PUBLISH TTL 3600'],
  ['remove', `CHANNEL a\\* FOR SUB 42 FROM default BEFORE ${core.clock.wallMs() + 30_000}`],
  ['close', 'CHANNEL a\\* TTL 3600'],
] as const)('%s revokes %s, and names its sessions and duration', async (name, words) => {
  const task: Task = TASKS[name]
  expect((await task.command(INPUT, send)).join(' ')).toBe(`TOKEN REVOKE ${words}`)
  const sentence = task.sentence(INPUT, '2 sessions')
  expect(sentence).toContain('2 sessions')
  expect(sentence.includes('for 1 hour')).toBe(task.denial !== undefined)
})

test('the server accepts the dry run of the shortest ban', async () => {
  const command = TASKS.ban.command({ ...INPUT, seconds: Number(DURATIONS[0][0]), dryRun: true })
  expect(recordOf(await send(command)).get('sessions')).toBe(0)
})

test('a removal fails without a cutoff from the server', async () => {
  await expect(TASKS.remove.command({ ...INPUT, user: 'jwt@gone:42' }, send)).rejects.toThrow(
    'not configured',
  )
})
