// An embedded instance: the real core, control plane and token route, in front of a Redis in memory.

import { NOT_PUBLISHED } from '../../../server/fleet/broker/answer.ts'
import { Broker } from '../../../server/fleet/broker/broker.ts'
import { controlNames } from '../../../server/fleet/control/names.ts'
import { SharedClock } from '../../../server/fleet/control/shared-clock.ts'
import { SharedControl } from '../../../server/fleet/control/shared-control.ts'
import { NO_SIGNATURE } from '../../../server/fleet/control/signature.ts'
import { Scheduler } from '../../../server/foundation/base/scheduler.ts'
import { silentLog } from '../../../server/foundation/base/log.ts'
import { byteStringOf, payloadOf } from '../../../server/core/delivery/segment.ts'
import { clock, Site } from '../../support/client/site.ts'
import { settingsOf } from '../../support/core/settings.ts'
import { FakeDisk } from '../../support/upstream/control-fleet.ts'
import { FakeSubscriptions } from '../../support/upstream/fake-subscriptions.ts'
import { ModelServer } from '../../support/upstream/model-store.ts'

/** So few that a page which was away can get a gap. */
const KEPT = 5

/** The scripts of history need a real Redis. In their place, each instance records the same messages with the same positions. */
export class Redis extends ModelServer {
  isUp = true
  epoch = 1000
  runs = 0
  messages = []
  brokers = new Set()

  constructor() {
    super(clock)
  }

  relay({ space, key, payload }) {
    const copy = payloadOf(Buffer.from(byteStringOf(payload), 'latin1'))
    this.messages.push({ epoch: this.epoch, message: { space, key, payload: copy } })
    for (const broker of this.brokers) broker.receive()
  }
}

class ModelBroker extends Broker {
  #instance
  #redis
  #registry
  #received = 0
  #cutMs
  #onGap

  constructor(registry, instance, redis) {
    super(registry)
    this.#registry = registry
    this.#instance = instance
    this.#redis = redis
  }

  get isConnected() {
    return this.#redis.brokers.has(this)
  }

  publish(message) {
    if (!this.isConnected) return NOT_PUBLISHED
    this.#redis.relay(message)
    return 0
  }

  onGap(listener) {
    this.#onGap = listener
  }

  cut() {
    if (this.#redis.brokers.delete(this)) this.#cutMs = clock.wallMs()
  }

  connect() {
    const { core, site } = this.#instance
    // No instance has recorded meanwhile.
    if (this.#redis.brokers.size === 0) this.#redis.epoch++
    // A real store gives its followers a gap in place.
    if (core.history.head.epoch !== this.#redis.epoch) site.cut()
    this.receive(false)
    this.#redis.brokers.add(this)
    const holders = [...core.clients.all()].filter(
      ({ subscriptions }) => subscriptions.names('channel').size > 0,
    )
    if (this.#cutMs) this.#onGap({ fromMs: this.#cutMs, toMs: clock.wallMs(), holders })
  }

  receive(isLive = true) {
    const { history } = this.#instance.core
    for (const { epoch, message } of this.#redis.messages.slice(this.#received)) {
      this.#received++
      history.head = { ...history.head, epoch }
      this.recorder(message)
      if (isLive) this.#registry.deliver(message)
    }
    history.head = { ...history.head, epoch: this.#redis.epoch }
  }
}

export class Instance {
  /** Takes requests. */
  isServing = false
  /** Its own link to Redis is down. */
  isIsolated = false
  requests = 0
  #name
  #redis
  #disk = new FakeDisk()
  #broker
  #gateway
  #connectedMs = Infinity

  constructor(name, redis, dice, forbidden) {
    this.#name = name
    this.#redis = redis
    this.site = new Site({
      dice,
      route: { concurrency: 32 },
      directives: { history: `doc:* count ${KEPT} age 86400` },
      coreParts: () => this.#coreParts(dice),
    })
    this.site.forbidden = forbidden
    this.#begin()
  }

  get core() {
    return this.site.core
  }

  /** Its peer has seen a recent heartbeat, or knows that Redis is down. Nothing can report the death of any other instance. */
  get isWatched() {
    return !this.isIsolated && (!this.#redis.isUp || this.#connectedMs < clock.wallMs())
  }

  start() {
    this.site.start()
    this.#begin()
  }

  /** @param isOrderly It leaves a tombstone. */
  stop(isOrderly) {
    const gateway = this.#gateway
    this.isServing = false
    this.#broker.cut()
    if (!isOrderly) gateway.cut()
    this.site.stop(isOrderly)
    setTimeout(() => gateway.cut(), 1)
  }

  /** Connects or disconnects, as the state of the network says. */
  syncLink() {
    const isUp = this.#redis.isUp && !this.isIsolated
    if (!this.core || isUp === this.#broker.isConnected) return
    this.#connectedMs = isUp ? clock.wallMs() : Infinity
    for (const part of [this.#gateway, this.#broker]) part[isUp ? 'connect' : 'cut']()
  }

  #begin() {
    const { core } = this
    core.node.isPublisher = true
    for (const part of [core.control, core.history, core.outageNotices]) part.start()
    this.#connectedMs = Infinity
    this.isServing = true
    this.syncLink()
  }

  #coreParts(dice) {
    const gateway = (this.#gateway = this.#redis.gateway())
    const startedAtMs = clock.wallMs()
    const control = new SharedControl({
      clock,
      scheduler: new Scheduler(clock, (callback) => setTimeout(callback, 0)),
      sharedClock: new SharedClock(clock, true),
      log: silentLog(),
      settings: settingsOf({ upstream: 'redis://127.0.0.1:6379' }),
      line: gateway.line,
      store: gateway.store,
      journal: this.#disk,
      names: controlNames('model'),
      signature: NO_SIGNATURE,
      id: (++this.#redis.runs).toString(16).padStart(16, '0'),
      local: new FakeSubscriptions(),
      random: dice.unit,
      describe: () => ({
        name: this.#name,
        version: '1.0.0',
        addresses: { resp: '', http: '', admin: '' },
        digests: { issuers: '', acl: '', keys: '', users: '' },
        ...{ startedAtMs, clients: 0, sessions: 0, subscriptions: 0, isDraining: false },
        isPublisher: this.site?.core?.node.isPublisher,
        outageMs: this.site?.core?.node.outageMs,
      }),
    })
    const broker = (registry) => {
      const own = (this.#broker = new ModelBroker(registry, this, this.#redis))
      const status = {
        figures: {},
        lagMs: 0,
        get problems() {
          return own.isConnected ? control.problems : ['no Redis']
        },
      }
      return { broker: own, status, controlLine: undefined }
    }
    return { control, broker }
  }
}
