import type { Message } from '../../core/pubsub/registry.ts'
import { Broker, type PublishAnswer } from './broker.ts'

/** The broker of a standalone server: all subscribers are connected here. */
export class LocalBroker extends Broker {
  publish(message: Message): PublishAnswer {
    return this.deliver(message) + (this.recorder?.(message) ?? 0)
  }
}
