import { expect, test } from 'vitest'
import { Dice } from '../support/model/dice.ts'
import { HistoryBed, type LineClient } from '../support/core/history-bed.ts'
import { HistoryModel, type ModelRule } from '../support/model/history-model.ts'
import { scaled } from '../support/model/scale.ts'
import { command, TestCore, type TestClient } from '../support/core/test-core.ts'
import { tokenFor } from '../support/token/tokens.ts'

const SEEDS = scaled(16)
const STEPS = 250
const MAX_MESSAGE_OUT = 150_000
const KB = 1_024

const RULES: Record<string, ModelRule & { conflate: number }> = {
  deep: { count: 400, ageMs: 60_000, bytes: 2_000 * KB, conflate: 0 },
  short: { count: 4, ageMs: 5_000, bytes: 100 * KB, conflate: 100 },
  none: { count: 0, ageMs: 5_000, bytes: 100 * KB, conflate: 0 },
}
const CHANNELS = ['deep:1', 'deep:2', 'deep:3', 'short:1', 'short:2', 'none:1']

const ruleOf = (channel: string) => RULES[channel.split(':')[0] ?? ''] as ModelRule

/** How often each case occurred, over all seeds. */
const seen = {
  messages: 0,
  gaps: 0,
  behind: 0,
  replayed: 0,
  evictions: 0,
  revoked: 0,
  skipped: 0,
  deleted: 0,
}

/** A page that follows channels, and checks everything it reads against the model. */
class Reader {
  readonly #world: World
  readonly #sub: string
  readonly #isLatest: boolean
  /** For each channel that it wants: the number up to which it has, or was told it lacks, everything. */
  readonly #positions = new Map<string, number>()
  #confirmed = new Set<string>()
  readonly #revoked = new Set<string>()
  /** The floor at a channel's last gap: LATEST may get an older value after the gap for a lost one. */
  readonly #reported = new Map<string, number>()
  #line!: LineClient
  /** Deleted messages that were neither sent nor possibly queued, and so must never arrive. */
  readonly #withdrawn = new Set<number>()

  constructor(world: World, sub: string, isLatest: boolean) {
    this.#world = world
    this.#sub = sub
    this.#isLatest = isLatest
  }

  get #client(): TestClient {
    return this.#line.client
  }

  /** Loses whatever it has not read, and resumes from its positions. */
  async reconnect(): Promise<void> {
    this.#line?.client.client.peerClosed()
    const token = tokenFor({ subscribe: ['*'] }, { sub: this.#sub })
    this.#line = this.#world.bed.follower({ transport: 'websocket', token })
    await this.#client.settled()
    this.#confirmed = new Set()
    for (const number of this.#world.model.deleted) this.#withdrawn.add(number)
    this.#subscribe([...this.#positions.keys()])
  }

  follow(channel: string, from: number): void {
    this.read()
    if (this.#positions.has(channel) || this.#revoked.has(channel)) return
    this.#positions.set(channel, from)
    this.#subscribe([channel])
  }

  async revoke(channel: string): Promise<void> {
    if (!this.#positions.has(channel)) return
    const { publisher } = this.#world.bed
    const order = ['TOKEN', 'REVOKE', 'CHANNEL', channel, 'FOR', 'SUB', this.#sub, 'PERSIST']
    expect(await publisher.sendAndWait(...order)).toBe(':1\r\n')
    // What the socket has taken by now is the one write in flight.
    this.read()
    this.#positions.delete(channel)
    this.#revoked.add(channel)
    seen.revoked++
  }

  noteDeletion(number: number): void {
    this.read()
    if (this.#client.client.output.heldBytes === 0) this.#withdrawn.add(number)
  }

  block(): void {
    this.#client.sink.blocks = true
  }

  drain(stayBlocked: boolean): void {
    const { sink } = this.#client
    sink.blocks = stayBlocked
    sink.drain()
    sink.writer?.onWritable()
  }

  ping(): void {
    this.#client.write(command('PING'))
  }

  checkBounds(): void {
    const { closed, output } = this.#client.client
    expect(closed).toBe(false)
    // The slack is for replies and token pushes.
    expect(output.heldBytes).toBeLessThanOrEqual(512 * KB + 2 * KB)
  }

  checkComplete(): void {
    for (const position of this.#positions.values()) expect(position).toBe(this.#world.model.head)
  }

  read(): void {
    for (const line of this.#line.read()) {
      const [kind, channel = '', ...rest] = line.split(' ')
      if (kind === 'xsubscribe') this.#confirmed.add(channel)
      else if (kind === 'xmessage') this.#message(channel, rest)
      else if (kind === 'xgap') this.#gap(channel, Number(rest[0]))
      else if (kind === 'xposition') this.#position(Number(channel))
      else if (kind === 'xunsubscribe') this.#confirmed.delete(channel)
      else expect(['token', 'xsenders', 'PONG']).toContain(kind)
    }
  }

  #subscribe(channels: readonly string[]): void {
    if (channels.length === 0) return
    const ids = channels.map((channel) => this.#world.bed.at(this.#at(channel)))
    const options = this.#isLatest ? ['LATEST'] : []
    this.#client.write(command('XSUBSCRIBE', ...options, 'STREAMS', ...channels, ...ids))
  }

  #at(channel: string): number {
    const position = this.#positions.get(channel)
    if (position === undefined) throw new Error(`${channel} reached a client that lost it`)
    return position
  }

  #message(channel: string, [payload, number, sender]: readonly string[]): void {
    const { model } = this.#world
    expect(this.#withdrawn).not.toContain(Number(number))
    const missing = model
      .after(channel, this.#at(channel))
      .filter((one) => one.number === Number(number) || !model.deleted.has(one.number))
    const index = this.#isLatest ? missing.findIndex((one) => one.number === Number(number)) : 0
    const expected = missing[index]
    expect([Number(number), sender]).toEqual([expected?.number, expected?.sender])
    expect(payload === expected?.payload).toBe(true)
    this.#positions.set(channel, Number(number))
    seen.messages++
    seen.skipped += index
  }

  #gap(channel: string, number: number): void {
    const { model } = this.#world
    const at = this.#at(channel)
    const isTooLarge = model.after(channel, at).some((one) => one.payload.length > MAX_MESSAGE_OUT)
    expect(isTooLarge || model.floor(channel) > at, `gap on ${channel} after ${at}`).toBe(true)
    this.#positions.set(channel, Math.max(at, number))
    this.#reported.set(channel, model.floor(channel))
    seen.gaps++
  }

  #position(number: number): void {
    for (const [channel, at] of this.#positions) {
      if (!this.#confirmed.has(channel)) continue
      this.#positions.set(channel, Math.max(at, number))
      const missing = this.#world.model.after(channel, at)
      // LATEST skips, so only a missing newest message counts.
      const { deleted } = this.#world.model
      const missed = this.#isLatest
        ? missing.at(-1)
        : missing.find((one) => !deleted.has(one.number))
      if (missed && deleted.has(missed.number)) continue
      if (this.#isLatest && missed && missed.number <= (this.#reported.get(channel) ?? 0)) continue
      expect(missed?.number ?? Infinity, `${channel} is not complete`).toBeGreaterThan(number)
    }
  }
}

class World {
  readonly bed: HistoryBed
  readonly model: HistoryModel
  readonly readers = [false, false, true].map((isLatest, id) => new Reader(this, `${id}`, isLatest))
  readonly #dice: Dice
  readonly #maxBytes: number
  /** The same messages go to a server without history, for comparing what plain subscribers get. */
  readonly #twin: TestClient
  readonly #twinSubscriber: TestClient
  readonly #subscriber: TestClient
  #session!: TestClient

  constructor(dice: Dice) {
    this.#dice = dice
    this.#maxBytes = dice.pick([300 * KB, 8_000 * KB])
    this.model = new HistoryModel(ruleOf, this.#maxBytes)
    this.bed = new HistoryBed({
      history: Object.entries(RULES).map(([name, { count, ageMs, bytes, conflate }]) =>
        `${name}:* count ${count} age ${ageMs / 1000} bytes ${bytes} conflate ${conflate} sender yes`.split(
          ' ',
        ),
      ),
      'history-max-memory': `${this.#maxBytes}`,
      'ws-max-message-out': `${MAX_MESSAGE_OUT}`,
      'ws-revocation': 'unsubscribe',
      'client-output-buffer-limit': 'websocket 64kb 16kb 1',
    })
    const twin = new TestCore()
    this.#twin = twin.connect()
    this.#twinSubscriber = twin.connect()
    this.#subscriber = this.bed.core.connect()
    for (const one of [this.#twinSubscriber, this.#subscriber]) one.send('PSUBSCRIBE', 'short:*')
  }

  async start(): Promise<void> {
    this.#session = this.bed.core.connect()
    await this.#session.sendAndWait('AUTH', 'jwt', tokenFor({ publish: ['*'] }, { sub: 'ann' }))
    for (const reader of this.readers) await reader.reconnect()
  }

  async step(): Promise<void> {
    const dice = this.#dice
    const reader = dice.pick(this.readers)
    const channel = dice.pick(CHANNELS)
    const choice = dice.below(106)
    if (choice < 40) this.#publish()
    else if (choice < 50) reader.follow(channel, dice.below(this.model.head + 1))
    else if (choice < 56) reader.block()
    else if (choice < 68) reader.drain(dice.oneIn(2))
    else if (choice < 78) reader.read()
    else if (choice < 82) await reader.reconnect()
    else if (choice < 86) reader.ping()
    else if (choice < 87) await reader.revoke(channel)
    else if (choice < 89) this.#trim(channel)
    else if (choice < 95) this.#advance(dice.pick([1_000, 1_000, 3_000]))
    else if (choice < 100) this.#checkRange(channel)
    else this.#delete(channel)
    if (!dice.oneIn(4)) this.bed.core.turn.endOne()
    for (const one of this.readers) one.checkBounds()
    seen.behind += this.bed.core.followers.counters.behind
    expect(this.bed.core.history.log.memoryBytes).toBe(this.model.memoryBytes)
    expect(this.model.memoryBytes).toBeLessThanOrEqual(this.#maxBytes)
  }

  finish(): void {
    for (const reader of this.readers) reader.drain(false)
    this.#advance(1_000)
    for (const reader of this.readers) {
      reader.ping()
      reader.read()
      reader.checkComplete()
    }
    expect(this.#subscriber.read() === this.#twinSubscriber.read()).toBe(true)
    const { followers, history } = this.bed.core
    expect(followers.counters.behind).toBe(0)
    seen.replayed += followers.counters.replayedMessages
    seen.evictions += history.log.evictions
  }

  #publish(): void {
    const dice = this.#dice
    const bytes = dice.pick([10, 10, 10, 2_000, 20_000, 20_000, 70_000, 160_000])
    for (let left = bytes > 50_000 ? 1 : 1 + dice.below(8); left > 0; left--) {
      const channel = dice.pick(CHANNELS)
      const payload = `${this.model.head + 1}`.padEnd(bytes, '\xfe')
      const isSession = dice.oneIn(3)
      const nowMs = this.bed.core.clock.monotonicMs()
      this.model.publish(channel, payload, isSession ? 'jwt:ann' : undefined, nowMs)
      const frame = command('PUBLISH', channel, payload)
      ;(isSession ? this.#session : this.bed.publisher).write(frame)
      this.#twin.write(frame)
    }
    this.bed.publisher.sink.take()
  }

  #trim(channel: string): void {
    const reply = this.bed.core.connect().send('XTRIM', channel, 'MAXLEN', '0')
    expect(reply).toBe(`:${this.model.kept(channel).length}\r\n`)
    this.model.trim(channel)
  }

  #delete(channel: string): void {
    const recent = this.model.after(channel, 0).slice(-6)
    if (recent.length === 0) return
    const { number } = this.#dice.pick(recent)
    const reply = this.bed.core.connect().send('XDEL', channel, this.bed.at(number))
    const isDeleted = this.model.delete(channel, number)
    expect(reply).toBe(`:${Number(isDeleted)}\r\n`)
    if (!isDeleted) return
    for (const reader of this.readers) reader.noteDeletion(number)
    seen.deleted++
  }

  #advance(ms: number): void {
    const { clock, turn } = this.bed.core
    for (let passed = 0; passed < ms; passed += 1_000) {
      clock.advance(1_000)
      turn.end()
    }
    this.model.expire(clock.monotonicMs())
  }

  #checkRange(channel: string): void {
    const [line = ''] = this.bed.follower().send('XREVRANGE', channel, '+', '-', 'COUNT', '5')
    const numbers = [...line.matchAll(/(\d+) payload/g)].map(([, number]) => Number(number))
    const kept = this.model.kept(channel).map(({ number }) => number)
    expect(numbers).toEqual(kept.toReversed().slice(0, 5))
  }
}

test.each(Array.from({ length: SEEDS }, (_, seed) => seed))(
  'followers get each message once and in order, or a gap that the limits explain (seed %i)',
  async (seed) => {
    const world = new World(new Dice(seed))
    await world.start()
    for (let step = 0; step < STEPS; step++) await world.step()
    world.finish()
    expect(world.model.head).toBeGreaterThan(0)
  },
)

test('the seeds reach every case', () => {
  for (const [name, count] of Object.entries(seen)) expect(count, name).toBeGreaterThan(10)
})
