import { computed, signal } from '@preact/signals'
import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { ReplyError } from '../../client/index.ts'
import { aclName, DeniedError, type Permissions } from './access/permissions.ts'
import { mainError, readFleetReply, type Answer } from './answers.ts'
import type { CommandSource } from './command-log.ts'
import type { Command } from './commands.ts'
import { ActionError } from './errors.ts'
import type { Gateway } from './monitor/gateways.ts'

type Send = (command: Command, source: CommandSource) => Promise<RespValue>

/** Sends read-only commands to all gateways, or to the one that the operator chose. */
export class Fleet {
  /** As of the last `RESPCAST NODES`. */
  readonly gateways = signal<readonly Gateway[]>([])
  /** The number of the gateway that the views are limited to; 0 for all. */
  readonly chosen = signal(0)
  /** False on a standalone server, and for a user who may not run `RESPCAST FLEET`. Commands then go to this server alone. */
  readonly isOn = computed(
    () =>
      this.gateways.value.some(({ id }) => id !== '') &&
      this.#permissions.whyNot('respcast|fleet') === undefined,
  )
  /** Changes when the views have to reload. */
  readonly scope = computed(() => (this.isOn.value ? String(this.chosen.value) : ''))
  /** One sentence for each gateway that is missing from the latest results. */
  readonly failures = computed(() => [...new Set([...this.#failures.value.values()].flat())])
  /** By gateway filter and command, so that one which works does not hide the failure of another. */
  readonly #failures = signal<ReadonlyMap<string, readonly string[]>>(new Map())
  /** Counts the calls of {@link clearFailures}. */
  #generation = 0
  readonly #send: Send
  readonly #permissions: Permissions

  constructor(send: Send, permissions: Permissions) {
    this.#send = send
    this.#permissions = permissions
  }

  /** The number of gateways that {@link ask} asks. */
  get size(): number {
    return this.isOn.peek() && this.chosen.peek() === 0 ? this.gateways.peek().length : 1
  }

  update(gateways: readonly Gateway[]): void {
    this.gateways.value = gateways
    if (!gateways.some(({ number }) => number === this.chosen.peek())) this.chosen.value = 0
  }

  /** Forgets the failures of commands that the next view may not repeat, including those in flight. */
  clearFailures(): void {
    this.#generation++
    this.#failures.value = new Map()
  }

  /**
   * Asks the gateways that the filter selects. Those that do not respond are left out and listed in {@link failures}.
   *
   * @throws {RespcastError} As `Session.send`, or if every gateway that responded returned an error.
   */
  ask(command: Command, source: CommandSource = 'user'): Promise<readonly Answer[]> {
    return this.#ask(command, source, this.chosen.peek())
  }

  /** As {@link ask}, regardless of the filter: for previews of changes, which apply to all gateways. */
  askAll(command: Command, source: CommandSource = 'user'): Promise<readonly Answer[]> {
    return this.#ask(command, source, 0)
  }

  /** Runs a command about one connection on whichever gateway has it. The others return an error. */
  async find(command: Command, source: CommandSource = 'user'): Promise<RespValue> {
    const [answer] = await this.#ask(command, source, 0, false)
    if (answer === undefined) throw new ActionError('No gateway responded.')
    return answer.reply
  }

  async #ask(
    command: Command,
    source: CommandSource,
    number: number,
    reportsErrors = true,
  ): Promise<readonly Answer[]> {
    if (!this.isOn.peek()) {
      return [{ gateway: { id: '', name: '' }, reply: await this.#send(command, source) }]
    }
    const denial = this.#permissions.whyNot(aclName(command))
    if (denial !== undefined) throw new DeniedError(denial)
    const node = number === 0 ? [] : ['NODE', String(number)]
    const generation = this.#generation
    const reply = await this.#send(['RESPCAST', 'FLEET', ...node, ...command], source)
    const { answers, errors, failures } = readFleetReply(reply)
    const missing = reportsErrors && answers.length > 0 ? [...failures, ...errors] : failures
    const sentences = missing.map(({ name, text }) => `${name}: ${text}`)
    const key = `${number} ${aclName(command)}`
    if (generation === this.#generation) {
      this.#failures.value = new Map(this.#failures.peek()).set(key, sentences)
    }
    const error = answers.length === 0 ? mainError(errors) : undefined
    if (error !== undefined) throw new ReplyError('ERR_REPLY', error, error.split(' ')[0])
    return answers
  }
}
