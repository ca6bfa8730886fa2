import { type DataLink, runScript } from '../../fleet/upstream/data-link.ts'
import { itemsOf, textOf } from '../../fleet/upstream/replies.ts'
import type { Policy } from './policy.ts'
import { REINDEX } from './scripts.ts'

/** Assigns the stored channels to a policy's rules, in bounded steps. Lua cannot match globs, so each step comes by here. */
export class Reindexer {
  readonly #link: Pick<DataLink, 'run'>
  #isRunning = false

  constructor(link: Pick<DataLink, 'run'>) {
    this.#link = link
  }

  /** Begins a pass, unless one is running. A pass that fails is not resumed. */
  start(policy: Policy): void {
    if (this.#isRunning) return
    this.#isRunning = true
    this.#step(policy, [])
  }

  /** @param found Channels, each followed by its last number. */
  #step(policy: Policy, found: readonly string[]): void {
    const { rules, text } = policy
    const assigned = (channel: string): string[] => [
      channel,
      `${rules.indexOf(rules.match(channel))}`,
    ]
    const args = (): string[] => [
      text,
      found.at(-1) ?? '-1',
      ...found.filter((_, at) => at % 2 === 0).flatMap(assigned),
    ]
    runScript(this.#link, REINDEX, args, (reply) => {
      const next = itemsOf(reply).map(textOf)
      if (next.length > 0) this.#step(policy, next)
      else this.#isRunning = false
    })
  }
}
