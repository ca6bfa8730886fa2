import { expect, test, vi } from 'vitest'
import { encodeCommand } from '../../support/wire/resp-client.ts'
import { FULL, KEPT, until, type GuardBed } from './bed.ts'
import { SUBJECTS, type Subject } from './subjects.ts'

const ATTEMPTS = 12

/** Output of at least this size is large. */
const LARGE_BYTES = 16_384

/** What a rate of one per second lets through since a time: its burst, and one that is owed. A slow machine only raises it. */
function allowedSince(startMs: number): number {
  return 3 + Math.ceil((performance.now() - startMs) / 1000)
}

function ratesOf({ transport, use, label, spec }: Subject): string[] {
  if (transport === 'sse') return ['http-connection-rate-per-ip']
  if (transport === 'http') return ['http-publish-rate-per-ip', 'http-publish-rate-per-user']
  // It ends the token session, and RESP has no rates without one.
  if (transport === 'tcp' && spec?.name === 'reset') return []
  if (use === 'writes') return ['ws-command-rate', 'ws-publish-rate']
  const subscribes = use === 'reads' && /subscribe|watch/.test(label)
  return subscribes ? ['ws-command-rate', 'ws-subscription-rate'] : ['ws-command-rate']
}

const CELLS = SUBJECTS.flatMap((subject) => ratesOf(subject).map((rate) => ({ ...subject, rate })))

export function testRates(bed: GuardBed): void {
  test.each(CELLS.filter(({ transport }) => transport === 'websocket' || transport === 'tcp'))(
    '$label keeps to $rate',
    async (subject) => {
      bed.set(subject.rate, '1')
      if (subject.transport === 'tcp') bed.set('tcp-token-limits', 'yes')
      const user = await bed.user()
      const startMs = performance.now()
      const { client, raw } = await user.connect(subject.transport)
      // The login has sent one command.
      const before = client.commands
      raw.send(
        Buffer.concat(Array.from({ length: ATTEMPTS }, () => subject.encode(bed.newName(), ''))),
      )
      await until(() => client.commands > before)
      await bed.settle()
      expect(client.commands - before).toBeLessThanOrEqual(allowedSince(startMs))
    },
  )

  test.each(CELLS.filter(({ transport }) => transport === 'http' || transport === 'sse'))(
    '$label keeps to $rate',
    async (subject) => {
      bed.set(subject.rate, '1')
      const user = await bed.user()
      const startMs = performance.now()
      let served = 0
      for (let i = 0; i < ATTEMPTS; i++) {
        const answer = await (await user.send(subject, bed.newName())).answer()
        if (/^HTTP\/1.1 (?!429)/.test(answer)) served++
      }
      expect(served).toBeLessThanOrEqual(allowedSince(startMs))
    },
  )

  test.each(SUBJECTS)(
    '$label has a small reply, or keeps to reply-rate-per-user',
    async (subject) => {
      // Enough for confirmations, so that only a large reply, replay or snapshot uses it up.
      bed.set('reply-rate-per-user', '100')
      const user = await bed.user()
      const first = await user.send(subject, subject.use === 'writes' ? bed.newName() : FULL)
      await first.answer()
      await bed.settle()
      if (first.text.length < LARGE_BYTES) return
      // Another connection, because reconnecting must not renew the allowance.
      const second = await user.send(subject, FULL)
      await until(
        () => second.text.length > LARGE_BYTES || user.clients().some(({ isHeld }) => isHeld),
      )
      expect(second.text.length).toBeLessThan(LARGE_BYTES)
    },
  )
}

const NAMING = SUBJECTS.filter(({ use }) => use !== 'none')

const IN_MULTI = NAMING.filter(({ spec }) => spec).map((subject) => ({
  ...subject,
  label: `${subject.label} in MULTI`,
  encode: (channel: string) =>
    Buffer.concat([encodeCommand('MULTI'), subject.encode(channel, ''), encodeCommand('EXEC')]),
}))

/** Counts at the upstream, so it needs no list of the commands that subscribe there. */
export function testUpstreamSubscriptions(bed: GuardBed): void {
  test.each([...NAMING, ...IN_MULTI])(
    '$label keeps to ws-subscription-rate at the upstream',
    async (subject) => {
      bed.set('ws-subscription-rate', '1')
      const user = await bed.user()
      const names = Array.from({ length: ATTEMPTS }, () => bed.newName())
      const startMs = performance.now()
      const socket = subject.spec && (await user.connect(subject.transport))
      for (const name of names) {
        if (socket) socket.raw.send(subject.encode(name, ''))
        else await user.send(subject, name)
      }
      for (let i = 0; i < 3; i++) await bed.settle()
      const lines = (await bed.upstream!.commands()).match(/\] "[ps]?subscribe" .*/gi) ?? []
      const subscribed = names.filter((name) => lines.some((line) => line.includes(name)))
      expect(subscribed.length).toBeLessThanOrEqual(allowedSince(startMs))
    },
  )

  test('each channel of an XREAD counts, but only the first time', async () => {
    bed.set('ws-subscription-rate', '1')
    const peer = await (await bed.user()).connect('websocket')
    const count = vi.spyOn(peer.client.rates!, 'countSubscriptions')
    const names = [bed.newName(), bed.newName()]
    for (let i = 0; i < 4; i++)
      peer.raw.command('XREAD', 'BLOCK', '1', 'STREAMS', ...names, '$', '$')
    await peer.answer()
    expect(count.mock.calls.map(([channels]) => channels)).toEqual([2, 0, 0, 0])
  })

  test('reads that waited for the upstream together keep to reply-rate-per-user', async () => {
    bed.set('reply-rate-per-user', '100')
    const user = await bed.user()
    const peers = [await user.connect('tcp'), await user.connect('tcp')]
    const release = bed.upstream!.hold()
    for (const { raw } of peers) raw.command('XRANGE', FULL, '-', '+')
    await until(() => peers.every(({ client }) => client.pendingNames)).finally(release)
    await until(() => peers.every(({ client, text }) => client.isHeld || text !== ''))
    expect(peers.filter(({ text }) => text !== '')).toHaveLength(1)
    bed.set('reply-rate-per-user', '0')
    for (const peer of peers) expect(await peer.answer()).toContain(KEPT)
  })

  test('a request that waits for the rate is served', async () => {
    bed.set('ws-subscription-rate', '1')
    const user = await bed.user()
    const subject = NAMING.find(({ label }) => label === 'GET /history/*')!
    for (let i = 0; i < 4; i++) {
      expect(await (await user.send(subject, bed.newName())).answer()).toMatch(/^HTTP\/1.1 200/)
    }
  })
}
