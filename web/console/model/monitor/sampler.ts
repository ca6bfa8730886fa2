import { computed, signal } from '@preact/signals'
import type { RespValue } from '../../../../shared/protocol/resp/types.ts'
import type { Answer } from '../answers.ts'
import type { Command } from '../commands.ts'
import type { Fleet } from '../fleet.ts'
import { textOf } from '../reply.ts'
import { recentHookFailures, type HookFailure } from './hooks.ts'
import { cpuPercent, infoFields, parseInfo, type FieldName, type Fields } from './info.ts'

const INTERVAL_MS = 2_000

export const SAMPLED_INFO = [
  'INFO',
  ...['server', 'cpu', 'clients', 'stats', 'upstream', 'history', 'presence', 'hooks'],
] as const

/** The INFO fields of one gateway. */
export interface Reading {
  readonly gateway: Answer['gateway']
  readonly fields: Fields
  /** Since the previous sample; 100 is one core. */
  readonly cpuPercent: number | undefined
  /** Of the last minute, as far as this page has watched. */
  readonly hookFailures: readonly HookFailure[]
}

/** Samples `PING` and {@link SAMPLED_INFO} every two seconds, on every view. */
export class Sampler {
  /** The last round trip of PING. Milliseconds. */
  readonly pingMs = signal<number | undefined>(undefined)
  /** Of the gateways that the filter selects, this one first. */
  readonly readings = signal<readonly Reading[]>([])
  /** The fields of the first reading. */
  readonly fields = computed(() => this.readings.value[0]?.fields ?? infoFields([]))
  /** Error of the last sample; undefined if it succeeded. */
  readonly failure = signal<unknown>(undefined)
  readonly #send: (command: Command) => Promise<RespValue>
  readonly #fleet: Fleet
  #timer: ReturnType<typeof setTimeout> | undefined
  /** Identifies the current run, so that a sample of a stopped one is dropped. */
  #run: object | undefined

  constructor(send: (command: Command) => Promise<RespValue>, fleet: Fleet) {
    this.#send = send
    this.#fleet = fleet
  }

  /** Samples now, and then at the interval. */
  start(): void {
    this.stop()
    this.#run = {}
    void this.#sample(this.#run, true)
  }

  stop(): void {
    this.#run = undefined
    clearTimeout(this.#timer)
  }

  /** The sum of a numeric field over the readings; undefined if none has it. */
  total(name: FieldName): number | undefined {
    const values = this.readings.value.flatMap(({ fields }) => fields.get(name) ?? [])
    return values.length === 0 ? undefined : values.reduce((sum, each) => sum + Number(each), 0)
  }

  async #sample(run: object, isFirst = false): Promise<void> {
    const startedMs = performance.now()
    try {
      // At the start a PING would delay the first figures, and time the page's rendering.
      if (!isFirst) {
        await this.#send(['PING'])
        this.pingMs.value = performance.now() - startedMs
      }
      const answers = await this.#fleet.ask(SAMPLED_INFO, 'refresh')
      if (run !== this.#run) return
      this.readings.value = answers.map((answer) => this.#read(answer))
      this.failure.value = undefined
    } catch (error) {
      if (run !== this.#run) return
      this.failure.value = error
    }
    const leftMs = startedMs + INTERVAL_MS - performance.now()
    this.#timer = setTimeout(() => void this.#sample(run), Math.max(leftMs, 100))
  }

  #read({ gateway, reply }: Answer): Reading {
    const fields = infoFields(parseInfo(textOf(reply)))
    const before = this.readings.peek().find((each) => each.gateway.id === gateway.id)
    return {
      gateway,
      fields,
      cpuPercent: before && cpuPercent(before.fields, fields),
      hookFailures: recentHookFailures(before, fields, performance.now()),
    }
  }
}
