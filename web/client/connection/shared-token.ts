import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import { textOf } from '../subscription/pushes.ts'
import type { Link } from './link.ts'
import type { Decisions } from './token-answer.ts'

/** The command with a {@link TabReport} as JSON. The worker takes it, and does not reply. */
export const TAB_REPORT = 'RESPCAST-TAB'

/** What a tab whose tokens follow its channels tells the worker. */
export interface TabReport {
  /** The channels that it wants, in lists from the most to the least important. */
  readonly names: readonly (readonly string[])[]
  /** Its newest token, and what that was requested for. */
  readonly token?: string | undefined
  readonly decisions?: Decisions | undefined
  /** Set from when it needs a token until it has logged in with one. Differs each time. */
  readonly claim?: number | undefined
}

/** What the worker tells a tab: the other tabs' `names`, the `decisions` of the connection's token, and its `claim` once it has the turn. */
export type TabView = Omit<TabReport, 'token'>

/** A tab's part in a shared connection, whose worker lets one tab at a time request a token. Without sharing, it always has the turn. */
export class SharedToken {
  /** The connection's. */
  token: string | undefined
  /** The channels of the other tabs, by rank. */
  names: TabReport['names'] = []
  /** The link whose worker takes reports. */
  #link: Link | undefined
  #claim: number | undefined
  #claims = 0
  #turn: number | undefined
  #claimedMs = 0
  #reported = ''

  /**
   * Reads the items of the push `token channels`. Each is a list, whose items the debug log does not print.
   *
   * @param link Undefined if the tab has nothing to report.
   */
  take(items: readonly RespValue[], link: Link | undefined): Decisions | undefined {
    const [names = [], [token] = [], [json = ''] = []] = items.map((item) =>
      Array.isArray(item) ? item.map(textOf) : [],
    )
    const view = JSON.parse(json) as TabView
    if (link !== this.#link) this.#reported = ''
    this.#link = link
    this.#turn = view.claim
    this.names = [names, ...view.names.slice(1)]
    this.token = token
    return view.decisions
  }

  /** Asks for the turn. @returns The rest of `patienceMs`; 0 or less if the tab may go ahead. */
  claim(nowMs: number, patienceMs: number): number {
    if (this.#link?.isEnded !== false) return 0
    if (this.#claim === undefined) [this.#claim, this.#claimedMs] = [++this.#claims, nowMs]
    if (this.#turn === this.#claim) return 0
    return Math.ceil(this.#claimedMs + patienceMs - nowMs)
  }

  release(): void {
    this.#claim = undefined
  }

  /** Sends a report, if it differs from the last. */
  report(stateOf: () => TabReport): void {
    if (this.#link?.isEnded !== false) return
    const text = JSON.stringify({ ...stateOf(), claim: this.#claim })
    if (text !== this.#reported) this.#link.notify([TAB_REPORT, (this.#reported = text)])
  }
}
