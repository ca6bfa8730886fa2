import type { TabReport, TabView } from '../connection/shared-token.ts'

/** Owns the token of a shared connection: hands it to every tab, and lets one tab at a time request the next, for all their channels. */
export class TabTokens<Tab> {
  /** The token that the connection has, or tries to log in with. */
  token: string | undefined
  /** The tab that it came from. */
  source: Tab | undefined
  /** A token that the server has rejected, while a tab requests the next. */
  rejected: string | undefined
  readonly #reports = new Map<Tab, TabReport>()
  /** The tabs that need a token. The first has the turn. */
  readonly #queue = new Set<Tab>()

  reported(tab: Tab, report: TabReport): void {
    if (report.claim !== this.#reports.get(tab)?.claim) this.#queue.delete(tab)
    if (report.claim !== undefined) this.#queue.add(tab)
    this.#reports.set(tab, report)
  }

  hasReported(tab: Tab): boolean {
    return this.#reports.has(tab)
  }

  left(tab: Tab): void {
    this.#reports.delete(tab)
    this.#queue.delete(tab)
    if (tab === this.source) this.source = this.#holders[0]?.[0]
  }

  /** The connection has ended. @returns The one tab that must replace the token, if the server has rejected it. */
  ended(isRejected: boolean): Tab | undefined {
    const { source } = this
    // Only tabs that report take over the token of another.
    if (isRejected && source !== undefined && this.#reports.has(source)) this.rejected = this.token
    this.source = undefined
    this.#reports.clear()
    this.#queue.clear()
    return source
  }

  viewOf(tab: Tab): TabView {
    const others = [...this.#reports].flatMap(([other, report]) => (other === tab ? [] : report))
    const ranks = Math.max(0, ...others.map(({ names }) => names.length))
    // A provider with a cache gives the same token for several requests.
    const [decisions] = this.#holders
      .flatMap(([, report]) => report.decisions ?? [])
      .sort((a, b) => b.number - a.number)
    const [first] = this.#queue
    return {
      names: Array.from({ length: ranks }, (_, at) =>
        others.flatMap(({ names }) => names[at] ?? []),
      ),
      decisions,
      claim: first === tab ? this.#reports.get(tab)?.claim : undefined,
    }
  }

  get #holders(): [Tab, TabReport][] {
    return [...this.#reports].filter(([, { token }]) => token === this.token)
  }
}
