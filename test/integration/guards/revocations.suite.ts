import { expect, onTestFinished, test } from 'vitest'
import { FULL, KEPT, until, type GuardBed } from './bed.ts'
import { SUBJECTS, WRITTEN, type Subject } from './subjects.ts'

type User = Awaited<ReturnType<GuardBed['user']>>

/** Makes a user's next command wait. @returns What ends the wait. */
type Wait = (bed: GuardBed, user: User) => Promise<() => void>

const READERS = SUBJECTS.filter(({ use }) => use === 'reads')
const WRITERS = SUBJECTS.filter(({ use }) => use === 'writes')
const PACED = READERS.filter(({ spec, label }) =>
  spec ? spec.replySize === 'large' : /history|follow|presence/.test(label),
)

const pause: Wait = async ({ server: { core } }) => {
  core.pause.begin(600_000, 'all')
  return () => core.pause.end()
}

const replyRate: Wait = async (bed, user) => {
  bed.set('reply-rate-per-user', '1')
  const spender = await user.connect('tcp')
  spender.raw.command('XRANGE', FULL, '-', '+', 'COUNT', '1')
  await spender.answer()
  return () => void bed.server.core.config.set([['reply-rate-per-user', '0']])
}

const upstream: Wait = async (bed) => bed.upstream!.hold()

export function testRevocations(bed: GuardBed, isGateway: boolean): void {
  async function expectDenied(wait: Wait, subject: Subject) {
    const { core } = bed.server
    const channel = bed.newName()
    await bed.publish(channel, KEPT)
    await bed.recorded()
    const user = await bed.user()
    // A member, so that a state can be set.
    if (subject.use === 'writes') await (await user.connect('tcp')).raw.subscribe(channel)
    const peer = await user.connect(subject.transport)
    const observer = await (await bed.user()).connect('tcp')
    if (subject.use === 'writes') observer.raw.command('SSUBSCRIBE', channel)
    await observer.answer()
    const end = await wait(bed, user)
    onTestFinished(end)
    peer.raw.send(subject.encode(channel, user.token))
    await until(() => user.clients().some(({ isWaiting }) => isWaiting))
    // In process, since an operator's command would wait too.
    const rules = subject.use === 'writes' ? ['-@all', '+subscribe'] : ['resetchannels']
    expect(core.users.setUser(user.name, rules)).not.toHaveProperty('error')
    end()

    const answer = await peer.answer()
    expect(answer).toMatch(/NOPERM/)
    expect(answer).not.toContain(KEPT)
    if (subject.use === 'reads') {
      expect(user.clients().filter(({ subscriptions }) => subscriptions.total > 0)).toEqual([])
    }
    await bed.recorded()
    observer.raw.command('XRANGE', channel, '-', '+')
    observer.raw.command('PRESENCE', 'SCAN', channel, '0')
    observer.raw.command('ECHO', 'looked')
    await until(() => observer.text.includes('looked'))
    expect(observer.text).toContain(KEPT)
    expect(observer.text).not.toContain(WRITTEN)
  }

  test.each([...READERS, ...WRITERS])('$label is denied after CLIENT PAUSE', (subject) =>
    expectDenied(pause, subject),
  )

  test.each(PACED)('$label is denied after a wait for the reply rate', (subject) =>
    expectDenied(replyRate, subject),
  )

  if (!isGateway) return
  // A write that is on its way cannot be called back. A watch does not wait: its snapshot follows.
  test.each(READERS.filter(({ label }) => !/watch|\?presence/.test(label)))(
    '$label is denied after a wait for the upstream',
    (subject) => expectDenied(upstream, subject),
  )
}
