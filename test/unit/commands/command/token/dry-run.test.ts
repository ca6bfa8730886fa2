import { expect, test } from 'vitest'
import { coreWithControl } from '../../../../support/upstream/fake-control.ts'

test.each(['SUB 42 BEFORE NOW', 'CHANNEL a BEFORE NOW LIVE PURPOSE RECHECK'])(
  'the cutoff of %s waits for other gateways only once',
  async (words) => {
    const { server, control } = coreWithControl()
    const answers = []
    control.calls = { call: () => new Promise((answer) => answers.push(answer)) }
    const admin = server.connect()
    const reply = admin.sendAndWait('TOKEN', 'REVOKE', ...words.split(' '), 'DRYRUN', 'FLEET')
    await expect.poll(() => answers.length).toBe(2)
    for (const answer of answers) answer([])
    expect(await reply).toContain('before')
  },
)
