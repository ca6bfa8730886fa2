import { expect, test } from 'vitest'
import { HOOKED, until, type GuardBed } from './bed.ts'
import { SUBJECTS, WRITTEN, type Subject } from './subjects.ts'

/** Writes whose result a subscriber would receive. */
const PUBLISHERS = SUBJECTS.filter(
  ({ use, label }) => use === 'writes' && !/presence|xcheck/.test(label),
)

export function testHooks(bed: GuardBed): void {
  /** Sends a message whose hook is waiting. */
  async function held(subject: Subject) {
    const channel = HOOKED + bed.newName()
    const observer = await (await bed.user()).connect('tcp')
    for (const name of ['SUBSCRIBE', 'SSUBSCRIBE']) observer.raw.command(name, channel)
    await observer.answer()
    const user = await bed.user()
    const peer = await user.send(subject, channel)
    await until(() => bed.hookCalls.has(channel))
    const outcome = async (answer: object) => {
      bed.hookCalls.get(channel)!(answer)
      const reply = peer.raw.isClosed ? '' : await peer.answer()
      await bed.settle()
      return { reply, observer }
    }
    return { user, peer, outcome }
  }

  test.each(PUBLISHERS)('$label delivers only what the hook returns', async (subject) => {
    const { observer } = await (await held(subject)).outcome({ payload: 'replaced' })
    await until(() => observer.text.includes('replaced'))
    expect(observer.text).not.toContain(WRITTEN)
  })

  test.each(PUBLISHERS)('$label is denied after a wait for the hook', async (subject) => {
    const { user, outcome } = await held(subject)
    expect(bed.server.core.users.setUser(user.name, ['-@all'])).not.toHaveProperty('error')
    const { reply, observer } = await outcome({})
    expect(reply).toMatch(/NOPERM/)
    expect(observer.text).not.toContain(WRITTEN)
  })

  /** The same, and its sender has gone. */
  async function orphaned(subject: Subject) {
    const { user, peer, outcome } = await held(subject)
    // The socket is not read during the wait, so the server would notice only at its next write.
    for (const client of user.clients()) client.peerClosed()
    peer.raw.destroy()
    await peer.raw.closed
    return { user, outcome }
  }

  test.each(PUBLISHERS)('$label is delivered after its sender has gone', async (subject) => {
    const { observer } = await (await orphaned(subject)).outcome({})
    await expect.poll(() => observer.text).toContain(WRITTEN)
  })

  test.each(PUBLISHERS)('$label is denied after its sender has gone', async (subject) => {
    const { user, outcome } = await orphaned(subject)
    expect(bed.server.core.users.setUser(user.name, ['-@all'])).not.toHaveProperty('error')
    expect((await outcome({})).observer.text).not.toContain(WRITTEN)
  })

  test.each(PUBLISHERS.filter(({ spec }) => spec))(
    '$label cannot avoid the hook in MULTI',
    async (subject) => {
      const peer = await (await bed.user()).connect(subject.transport)
      peer.raw.command('MULTI')
      peer.raw.send(subject.encode(HOOKED + bed.newName(), ''))
      peer.raw.command('EXEC')
      expect(await peer.answer()).toContain('EXECABORT')
    },
  )
}
