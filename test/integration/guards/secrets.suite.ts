import { expect, onTestFinished, test } from 'vitest'
import { ALL_COMMANDS } from '../../../server/commands/command/commands.ts'
import { connectRaw } from '../../support/wire/resp-client.ts'
import { Peer, until, type GuardBed } from './bed.ts'
import { argumentNames, sampleOf, SUBJECTS } from './subjects.ts'

const SECRET = 'hunter2-secret'

/** Arguments that hold a secret, by their name in COMMAND DOCS. */
const SECRETS = { password: [SECRET], token: [SECRET], ticket: [SECRET], rule: [`>${SECRET}`] }

const having = (names: readonly string[]) =>
  ALL_COMMANDS.filter((spec) => argumentNames(spec.arguments).some((name) => names.includes(name)))

const BEARERS = [
  ...having(Object.keys(SECRETS)).map((spec) => sampleOf(spec, SECRETS)),
  ['config', 'set', 'masterauth', SECRET],
  ['acl', 'setuser', 'role:r', `>${SECRET}`],
  ['migrate', 'host', '1', 'key', '0', '1', 'AUTH', SECRET],
]

/** Commands that take another with its arguments. */
const WRAPPERS = having(['arg']).filter((spec) => argumentNames(spec.arguments).includes('command'))

const wrap = (words: string[]) =>
  WRAPPERS.map((spec) => sampleOf(spec, { command: words.slice(0, 1), arg: words.slice(1) }))

/** Each by itself, in every wrapper, and in every wrapper twice. */
const CELLS = BEARERS.map((words) => {
  const once = wrap(words)
  return {
    label: words.slice(0, 2).join(' ').replace(SECRET, ''),
    forms: [words, ...once, ...once.flatMap(wrap)],
  }
})

export function testSecrets(bed: GuardBed): void {
  /** Starts to record. @returns A function that gives all that operators can see of what happened since. */
  async function record(): Promise<() => Promise<string>> {
    bed.set('slowlog-log-slower-than', '0')
    bed.set('slowlog-max-len', '1000')
    const [monitor, reader] = [await connect(), await connect()]
    await reader.raw.assertReply(['SLOWLOG', 'RESET'], '+OK\r\n')
    await monitor.raw.assertReply(['MONITOR'], '+OK\r\n')
    return async () => {
      for (const command of [
        'SLOWLOG GET -1',
        'ACL LOG',
        'RESPCAST AUTHFAILURES',
        'RESPCAST AUDIT COMMANDS COUNT 1000',
        'CLIENT LIST',
      ]) {
        reader.raw.command(...command.split(' '))
      }
      reader.raw.command('ECHO', 'recorded')
      await until(() => monitor.text.includes('recorded') && reader.text.endsWith('recorded\r\n'))
      bed.server.core.peerLog.flush()
      return reader.text + monitor.text + bed.log
    }
  }

  async function connect(): Promise<Peer> {
    const raw = await connectRaw(bed.server.port)
    onTestFinished(() => raw.destroy())
    return new Peer(raw, false)
  }

  test.each(CELLS)('$label shows its secret nowhere, however it is wrapped', async ({ forms }) => {
    const recorded = await record()
    const sender = await connect()
    for (const words of forms) {
      for (const command of [words, ['MULTI'], words, ['EXEC']]) sender.raw.command(...command)
    }
    // As in Redis, the sender of an unknown command gets its arguments back.
    const replies = (await sender.answer()).replaceAll(/-ERR unknown command .*/g, '')
    expect(replies).not.toContain(SECRET)
    expect(await recorded()).not.toContain(SECRET)
  })

  test.each(SUBJECTS.filter(({ spec }) => spec === undefined))(
    '$label shows neither a valid token nor a forged one',
    async (subject) => {
      const recorded = await record()
      const user = await bed.user()
      const forged = `${user.token.slice(0, -8)}AAAAAAAA`
      let replies = ''
      for (const token of [user.token, forged]) {
        const peer = await user.connect('http')
        peer.raw.send(subject.encode(bed.newName(), token))
        replies += await peer.answer()
      }
      expect(replies).toContain('WRONGPASS')
      expect(replies + (await recorded()) + bed.spans).not.toContain(user.token.slice(-43, -8))
    },
  )
}
