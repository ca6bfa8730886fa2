import type { Registry } from '../../core/pubsub/registry.ts'
import { gapPush } from '../../core/resp/push.ts'
import type { Control } from '../../fleet/control/control.ts'
import type { Clock } from '../../foundation/base/clock.ts'
import type { Followers } from '../../history/followers.ts'
import { isPage } from './outage-notice.ts'

const PROCEDURE = 'report-loss'

/** Losses within this time share one gap for each channel, and one call to the other gateways. */
const BATCH_MS = 250

interface LossParts {
  readonly clock: Clock
  readonly control: Pick<Control, 'calls'>
  readonly followers: Pick<Followers, 'reportGap'>
  readonly registry: Pick<Registry, 'receiversOf'>
}

/**
 * Sends a gap to the pages of a channel, on every gateway, for a message that a hook may have stored and that was not published.
 * A sender can cause that, so it is no outage: it reloads no more than the sender's message could.
 */
export class LossNotices {
  readonly #parts: LossParts
  readonly #due = new Set<string>()

  constructor(parts: LossParts) {
    this.#parts = parts
    parts.control.calls?.serve(PROCEDURE, (channels) => {
      for (const channel of channels) this.#announce(channel)
      return ''
    })
  }

  /** @param channel A byte string. */
  report(channel: string): void {
    if (this.#due.size === 0) this.#parts.clock.after(BATCH_MS, () => this.#flush())
    this.#due.add(channel)
  }

  #flush(): void {
    const channels = [...this.#due]
    this.#due.clear()
    for (const channel of channels) this.#announce(channel)
    void this.#parts.control.calls?.call(PROCEDURE, channels)
  }

  #announce(channel: string): void {
    const { clock, followers, registry } = this.#parts
    const nowMs = clock.wallMs()
    for (const [name, subscriber] of registry.receiversOf(channel))
      if (isPage(subscriber)) subscriber.output.push(gapPush(name, nowMs, nowMs))
    followers.reportGap(channel, isPage)
  }
}
