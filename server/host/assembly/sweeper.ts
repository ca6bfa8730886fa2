import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { Timer } from '../../foundation/base/clock.ts'
import type { Control } from '../../fleet/control/control.ts'
import { sweepAbandoned } from '../../history/upstream/abandoned.ts'
import { SWEEP_ABANDONED } from '../../presence/upstream/scripts.ts'
import { dataKey } from '../../fleet/upstream/names.ts'
import { namespaceOf } from '../../fleet/upstream/settings.ts'
import type { Environment } from './environment.ts'
import type { Routing } from './routing.ts'

const SWEEP_MS = 15_000

/** A bounded amount of work in the upstream. @returns 1 to be called again at once, or null to be never called again. */
type Step = () => Promise<RespValue | undefined>

type SweeperHost = Pick<
  Environment & Routing,
  'broker' | 'clock' | 'config' | 'dataLine' | 'scheduler'
> & { readonly control: Pick<Control, 'isAdmitted'> }

/** Removes expired data that no traffic may come to remove: publish ids, and what the upstream keeps for rules that this gateway lacks. */
export class Sweeper {
  readonly #host: SweeperHost
  #timer: Timer | undefined
  /** The steps that are not running. */
  #idle: Step[] = []

  constructor(host: SweeperHost) {
    this.#host = host
  }

  start(): void {
    const { broker, clock, control, scheduler } = this.#host
    this.#idle = this.#steps()
    this.#timer = clock.every(SWEEP_MS, () => {
      scheduler.forEach(broker.memoryIds.expire(clock.monotonicMs()), () => {})
      if (control.isAdmitted) for (const step of this.#idle.splice(0)) void this.#run(step)
    })
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #steps(): Step[] {
    const { broker, config, dataLine: line } = this.#host
    if (line === undefined || !broker.sharesIds) return []
    const namespace = namespaceOf(config)
    const steps: Step[] = [() => broker.sweepSharedIds()]
    if (config.lines('history').length === 0)
      steps.push(() => sweepAbandoned(line, dataKey(namespace, 'history')))
    if (config.lines('presence').length === 0)
      steps.push(() => line.run(SWEEP_ABANDONED, dataKey(namespace, 'presence'), []))
    return steps
  }

  async #run(step: Step): Promise<void> {
    let result = await step()
    while (result === 1 && this.#timer) result = await step()
    if (result !== null) this.#idle.push(step)
  }
}
