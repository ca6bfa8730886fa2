import { expect, onTestFinished, test } from 'vitest'
import { connectRaw, encodeCommand } from '../../support/wire/resp-client.ts'
import { watchResponses } from '../../support/network/unsent-responses.ts'
import { FULL, KEPT, until, type GuardBed } from './bed.ts'
import { SUBJECTS, type Subject } from './subjects.ts'

const MB = 1_048_576

const OVER_RESP = SUBJECTS.filter(({ spec }) => spec !== undefined)

/** Ends every subscription, so that the next request replays again. */
const LEAVE = SUBJECTS.filter(({ use, transport }) => use === 'unsubscribes' && transport === 'tcp')

function repeated(subject: Subject, times: number): Buffer {
  // Small messages would push the large ones out of the history.
  const channel = subject.use === 'writes' ? 'elsewhere' : FULL
  const leaves = subject.use === 'reads' ? LEAVE.map((one) => one.encode(FULL, '')) : []
  return Buffer.concat(Array(times).fill(Buffer.concat([subject.encode(channel, ''), ...leaves])))
}

export function testOutput(bed: GuardBed): void {
  test.each(OVER_RESP)('$label costs bounded memory if its client never reads', async (subject) => {
    bed.set('client-output-buffer-limit', 'normal 0 0 0 pubsub 1kb 0 0 websocket 1kb 0 0')
    const { client, raw } = await (await bed.user()).connect(subject.transport)
    // A full socket, without the megabytes that a kernel takes first.
    let pendingBytes = 0
    Object.defineProperty(client.output.sink, 'pendingBytes', { get: () => pendingBytes })
    client.output.sink.write = (buffers) => {
      for (const { length } of buffers) pendingBytes += length
      return false
    }
    // Enough to pass what a RESP client may hold without counting.
    raw.send(encodeCommand('ECHO', 'x'.repeat(subject.transport === 'tcp' ? 16_000 : 1)))
    await until(() => client.output.isBlocked)
    // RESET ends the token session.
    const isStopped = () =>
      client.closed ||
      (client.output.requested?.exemptBytes ?? 0) > 65_536 ||
      !client.identity.token
    for (let round = 0; round < 100 && !isStopped(); round++) {
      const { commands } = client
      raw.send(repeated(subject, 50))
      await until(() => isStopped() || client.commands >= commands + 50)
    }
    await until(isStopped)
    await bed.settle()
    expect(client.output.heldBytes).toBeLessThan(1.5 * MB)
  })

  test.each(OVER_RESP.filter(({ use }) => use === 'reads'))(
    '$label never closes a client that reads late',
    async (subject) => {
      bed.set('client-output-buffer-limit', 'normal 0 0 0 pubsub 512kb 0 0 websocket 512kb 0 0')
      const user = await bed.user()
      const probe = await (await user.send(subject, FULL)).answer()
      const peer = await user.connect(subject.transport)
      const { client, raw } = peer
      // More than the kernel takes, if its replies are large.
      const times = probe.length < 16_384 ? 2 : Math.ceil((8 * MB) / probe.length)
      raw.pause()
      const total = client.commands + times * (1 + LEAVE.length)
      for (let i = 0; i < times; i++) raw.send(repeated(subject, 1))
      await until(() => client.closed || client.output.isBlocked || client.commands === total)
      await bed.settle()
      await bed.publish(FULL, KEPT.padEnd(10_000, '.'))
      await bed.settle()
      expect(client.output.heldBytes).toBeLessThan(1.5 * MB)
      raw.resume()
      expect(await peer.answer()).toContain('the-end')
      expect(client.closeCause).toBeUndefined()
    },
  )

  const GETS = SUBJECTS.filter(
    ({ transport, label }) => transport === 'http' && label.startsWith('GET'),
  )

  test.each(GETS)('$label bounds what one user leaves unread', async (subject) => {
    bed.set('http-max-unsent-per-user', '2mb')
    const unsent = watchResponses()
    const user = await bed.user()
    const peers = []
    for (let i = 0; i < 6; i++) {
      const peer = await user.connect('http')
      peer.raw.pause()
      for (let j = 0; j < 8; j++) peer.raw.send(subject.encode(FULL, user.token))
      peers.push(peer)
    }
    for (let i = 0; i < 12; i++) await bed.settle()
    expect(unsent()).toBeLessThanOrEqual(3 * MB)
    for (const { raw } of peers) raw.resume()
    for (const peer of peers) await until(() => peer.text.split('HTTP/1.1 200').length > 8)
  })

  test.each(GETS)(
    '$label bounds what one connection, and all users, leave unread',
    async (subject) => {
      const unsent = watchResponses()
      const leaveUnread = async () => {
        const { token } = await bed.user()
        const raw = await connectRaw(bed.server.httpPort)
        onTestFinished(() => raw.destroy())
        raw.pause()
        for (let j = 0; j < 8; j++) raw.send(subject.encode(FULL, token))
        for (let i = 0; i < 3; i++) await bed.settle()
      }
      await leaveUnread()
      expect(unsent()).toBeLessThanOrEqual(1.1 * MB)
      bed.set('http-max-unsent', '2mb')
      for (let i = 0; i < 4; i++) await leaveUnread()
      expect(unsent()).toBeLessThanOrEqual(2.1 * MB)
    },
  )

  test.each(SUBJECTS.filter(({ transport }) => transport === 'sse'))(
    '$label costs bounded memory if its client never reads',
    async (subject) => {
      const user = await bed.user()
      const channel = bed.newName()
      const peer = await user.send(subject, channel)
      await peer.answer()
      const [client] = user.clients()
      peer.raw.pause()
      // Six bytes each in an event.
      for (let i = 0; i < 30; i++) await bed.publish(channel, '\x01'.repeat(50_000))
      expect(client!.output.heldBytes).toBeLessThan(1.5 * MB)
    },
  )

  test('the cells above had a full channel to read', async () => {
    const peer = await (await bed.user()).connect('tcp')
    peer.raw.command('XREVRANGE', FULL, '+', '-', 'COUNT', '100')
    expect((await peer.answer()).length).toBeGreaterThan(0.9 * MB)
  })
}
