import { formatPosition } from '../../../shared/protocol/position.ts'
import { sleep } from '../../support/client/site.ts'
import { Instance, Redis } from './instance.ts'
import { CHANNELS } from './views.ts'

const NAMES = Object.values(CHANNELS).flat()

/** A database, and two instances that publish after they commit, and repeat nothing. */
export class Application {
  rows = Object.fromEntries(NAMES.map((name) => [name, []]))
  redis = new Redis()
  /** The longest query, and the share of queries that fail. */
  slowestMs = 300
  failing = 0
  /** The share of queries that never end. */
  hanging = 0
  /** While it is set, the changing lists are read from this copy of the rows. */
  cache
  #forbidden = new Set()
  #dice

  constructor(dice) {
    this.#dice = dice
    this.instances = ['a', 'b'].map((name) => new Instance(name, this.redis, dice, this.#forbidden))
  }

  /** The load balancer. */
  pick() {
    return this.#dice.pick(this.instances.filter(({ isServing }) => isServing))
  }

  isMember(user) {
    return !this.#forbidden.has(`${user} ${NAMES[0]}`)
  }

  /** The rows in a page's HTML. */
  render(read) {
    return read(
      this.rows,
      formatPosition(this.instances.find(({ core }) => core).core.history.head),
    )
  }

  /** Takes the position, and reads the rows at some moment of the query. */
  async query({ core }, { user }, read, channel) {
    const dice = this.#dice
    const from = formatPosition(core.history.head)
    const [fails, tookMs] = [dice.unit() < this.failing, dice.below(this.slowestMs)]
    const beforeMs = dice.below(tookMs)
    await sleep(beforeMs)
    const result = read((CHANNELS.changing.includes(channel) && this.cache) || this.rows, from)
    if (dice.unit() < this.hanging) await new Promise(() => undefined)
    await sleep(tookMs - beforeMs)
    if (fails || !this.isMember(user)) throw new Error('the query failed')
    return result
  }

  /** Adds or updates a row. */
  commit(channel) {
    const rows = this.rows[channel]
    const id = CHANNELS.growing.includes(channel)
      ? rows.length
      : this.#dice.below(Math.min(rows.length + 1, 8))
    return (rows[id] = { id, version: (rows[id]?.version ?? 0) + 1 })
  }

  /** Another request can commit later and publish sooner. */
  write(instance, channel) {
    const row = this.commit(channel)
    return this.#afterCommit(instance, (core) =>
      core.publish('channel', Buffer.from(channel), Buffer.from(JSON.stringify(row))),
    )
  }

  toggleMember(instance, user) {
    const method = this.isMember(user) ? 'add' : 'delete'
    for (const name of NAMES) this.#forbidden[method](`${user} ${name}`)
    return this.#afterCommit(instance, () => instance.site.hosts[0].recheck(user))
  }

  async #afterCommit(instance, announce) {
    const { core } = instance
    instance.requests++
    await sleep(1 + this.#dice.below(50))
    // The request fails if Respcast rejects the call.
    if (instance.core === core) await Promise.allSettled([announce(core)])
    instance.requests--
  }
}
