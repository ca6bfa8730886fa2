import type { Broker } from '../../../fleet/broker/broker.ts'
import { Client } from '../../client/client.ts'
import type { Logger } from '../../../foundation/base/log.ts'
import type { Scheduler } from '../../../foundation/base/scheduler.ts'
import type { Registry } from '../../../core/pubsub/registry.ts'
import { tell, tokenPushes, unsubscribePush } from './pushes.ts'

/** Told with the push to those who lose a pattern. */
const MESSAGE = 'the pattern is too expensive to match'

interface PatternDropsHost {
  readonly broker: Broker
  readonly counters: { patternsDropped: number }
  readonly log: Logger
  readonly registry: Registry
}

/**
 * Ends the subscriptions to patterns that exceed `ws-pattern-steps`: the first at once, and where one message condemns very many, the
 * others in the turns that follow. They match nothing meanwhile. Their subscribers are told and stay connected.
 */
export class PatternDrops {
  readonly #server: PatternDropsHost
  readonly #scheduler: Scheduler

  constructor(server: PatternDropsHost, scheduler: Scheduler) {
    this.#server = server
    this.#scheduler = scheduler
  }

  /** Drops a pattern that the registry has found too costly. */
  add(name: string): void {
    this.#scheduler.runOrEnqueue('pattern drops', () => this.#drop(name))
  }

  #drop(name: string): void {
    const { broker, counters, log, registry } = this.#server
    // Its subscribers may have left since, or a TCP client may have come.
    if (!registry.isDropped(name)) return
    const subscribers = [...registry.subscribersOf('pattern', name)]
    counters.patternsDropped++
    log.debug({ patternBytes: name.length, subscribers: subscribers.length }, 'pattern dropped')
    for (const client of subscribers) {
      if (!(client instanceof Client)) continue
      broker.unsubscribe('pattern', client, name)
      const left = client.subscriptions.count
      client.output.push(unsubscribePush(client, { space: 'pattern', name, left }))
      tell(client, tokenPushes.revoked(name, MESSAGE))
    }
  }
}
