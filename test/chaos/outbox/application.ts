import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { createOutbox } from '../../../server/backend/index.ts'
import { openReader, tokenOf, type Reader } from '../../support/outbox/reader.ts'
import { connectDatabase } from '../../support/topologies/postgres.ts'
import type { Arrival, Transaction } from './checker.ts'
import { arrivalOf, CHANNEL, type Stage } from './stage.ts'

const ITEMS = 20

const outbox = createOutbox({
  write: (client: pg.Client, call) => client.query('select respcast.send($1)', [call]),
})

/** An open transaction. */
export interface Writing {
  readonly client: pg.Client
  readonly record: Transaction
  readonly publish: (fields?: object) => Promise<void>
  /** Publishes many messages with one statement. */
  readonly burst: (count: number) => Promise<void>
}

/** Writers that change rows and remove members, and pages that never give up their token. */
export class Application {
  readonly transactions: Transaction[] = []
  readonly pages = new Map<string, Arrival[]>()
  /** Removals of a user who was reading. */
  removals = 0
  readonly #stage: Stage
  readonly #random: () => number
  readonly #removed: { user: string; token: string }[] = []
  readonly #readers = new Set<Reader>()
  readonly #loops: Promise<void>[] = []
  #isRunning = true

  constructor(stage: Stage, random: () => number) {
    this.#stage = stage
    this.#random = random
  }

  async start(writers: number): Promise<void> {
    await this.#stage.query(`
      create table items (item int primary key, version int);
      insert into items select generate_series(0, ${ITEMS - 1}), 0;
      create table commits (serial int primary key, invalid bigint)`)
    for (let at = 0; at < writers; at++) this.#repeat((client) => this.#write(client))
    this.#repeat((client) => this.#remove(client))
    for (const [at, relay] of this.#stage.relays.entries()) {
      let reader: Reader | undefined
      this.#repeat(async () => {
        if (reader?.isClosed !== false)
          reader = await this.#read(relay.wsUrl, `member${at}`, await tokenOf(`member${at}`))
        await sleep(50)
      })
    }
  }

  /** Runs a transaction on a connection of its own. */
  async transact(work: (writing: Writing) => Promise<unknown>): Promise<Transaction> {
    const client = await connectDatabase(this.#stage.url)
    return this.#transact(client, work).finally(() => client.end())
  }

  /** Tries the tokens of the last removed users at every relay. Those that get in keep reading. */
  async retryRemoved(): Promise<void> {
    for (const { user, token } of this.#removed.slice(-5))
      for (const { wsUrl } of this.#stage.relays)
        await this.#read(wsUrl, user, token).catch(() => {})
  }

  /** Ends the writers. */
  async stop(): Promise<void> {
    this.#isRunning = false
    await Promise.all(this.#loops)
  }

  /** Changes every item, so that the observer has a last version of each. */
  async touchItems(): Promise<void> {
    await this.transact(async ({ client, publish }) => {
      const { rows } = await client.query('select * from items where version = 0')
      for (const row of rows) await publish(row)
    })
  }

  closePages(): void {
    for (const reader of this.#readers) reader.close()
  }

  #repeat(step: (client: pg.Client) => Promise<unknown>): void {
    const loop = async (): Promise<void> => {
      while (this.#isRunning) {
        const client = await connectDatabase(this.#stage.url).catch(() => undefined)
        try {
          if (client) while (this.#isRunning) await step(client)
        } catch {
          // A fault has ended the connection. The database knows whether the transaction committed.
        }
        await client?.end()
        await sleep(100)
      }
    }
    this.#loops.push(loop())
  }

  async #transact(client: pg.Client, work: (writing: Writing) => Promise<unknown>) {
    const serial = this.transactions.length
    const record: Transaction = {
      serial,
      writtenMs: performance.now(),
      committedMs: Infinity,
      isCommitted: false,
      count: 0,
    }
    this.transactions.push(record)
    await client.query(`begin; insert into commits values (${serial})`)
    const publish = (fields?: object): Promise<void> => {
      if (record.count === 0 && !record.removes) record.writtenMs = performance.now()
      const payload = JSON.stringify({ serial, step: record.count++, ...fields })
      return outbox.in(client).publish(CHANNEL, payload)
    }
    const burst = async (count: number): Promise<void> => {
      record.count = count
      await client.query(
        "select count(respcast.publish($1, jsonb_build_object('serial', $2::int, 'step', step))) from generate_series(0, $3) as step",
        [CHANNEL, serial, count - 1],
      )
    }
    const isRolledBack = (await work({ client, record, publish, burst })) === 'rollback'
    await client.query(isRolledBack ? 'rollback' : 'commit')
    if (!isRolledBack) record.committedMs = performance.now()
    return record
  }

  async #write(connection: pg.Client): Promise<void> {
    const random = this.#random
    await this.#transact(connection, async ({ client, record, publish }) => {
      const update = 'update items set version = version + 1 where item = $1 returning *'
      const { rows } = await client.query(update, [Math.floor(random() * ITEMS)])
      await publish(rows[0])
      if (random() < 0.02) {
        const invalid = "update commits set invalid = respcast.publish(null, '1') where serial = $1"
        await client.query(invalid, [record.serial])
      }
      while (random() < 0.4) await publish()
      // Later ids then commit first.
      if (random() < 0.3) await sleep(random() * 30)
      return random() < 0.15 ? 'rollback' : undefined
    })
    await sleep(random() * 30)
  }

  /** The token is minted after the call and before the commit, when the token route still sees the old rows. */
  async #remove(connection: pg.Client): Promise<void> {
    const { relays } = this.#stage
    const relay = relays[Math.floor(this.#random() * relays.length)]
    let removed: { user: string; token: string }
    await this.#transact(connection, async ({ client, record, publish }) => {
      const user = (record.removes = `user${record.serial}`)
      await outbox.in(client).recheck(user)
      await sleep(5)
      removed = { user, token: await tokenOf(user) }
      await this.#read(relay.wsUrl, user, removed.token)
      await publish()
    })
    this.#removed.push(removed)
    this.removals++
    await sleep(200)
  }

  async #read(url: string, user: string, token: string): Promise<Reader> {
    const arrivals = this.pages.getOrInsert(user, [])
    const opening = openReader({ url, token }, CHANNEL, (text) => arrivals.push(arrivalOf(text)))
    // A suspended server does not answer.
    const reader = await Promise.race([opening, sleep(1_000, undefined, { ref: false })])
    if (!reader) {
      opening.then((late) => late.close(), Boolean)
      throw new Error('no answer')
    }
    this.#readers.add(reader)
    return reader
  }
}
