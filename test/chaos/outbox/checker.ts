/** What a run records, and the promises of docs/guides/outbox.md that it must show. Times are `performance.now()`. */

/** A transaction of the application. */
export interface Transaction {
  readonly serial: number
  /** Before its first call. */
  writtenMs: number
  /** After its commit was answered. Infinity if that answer was lost. */
  committedMs: number
  /** According to the database, at the end. */
  isCommitted: boolean
  /** The number of its messages. */
  count: number
  /** The user whom it rechecks before its messages. */
  removes?: string
}

/** A message. Those of a transaction have consecutive steps. */
export interface Arrival {
  readonly serial: number
  readonly step: number
  readonly item?: number
  readonly version?: number
  readonly atMs: number
}

export interface Recording {
  readonly transactions: readonly Transaction[]
  /** At a subscriber that is present whenever a relay can publish. */
  readonly observed: readonly Arrival[]
  /** At each page, by user. */
  readonly pages: ReadonlyMap<string, readonly Arrival[]>
  /** At a server with other token keys. */
  readonly intruded: readonly Arrival[]
  /** When publish ids were lost. */
  readonly forgotMs: readonly number[]
  /** When a standalone server was killed, with the messages that it had not written to its sockets. */
  readonly crashedMs: readonly number[]
  /** The version of each item in the database at the end. */
  readonly versions: ReadonlyMap<number, number>
  /** Ids of the committed calls with an invalid value, and of the dead letters. */
  readonly invalid: readonly string[]
  readonly deadLetters: readonly string[]
}

export interface Violation {
  /** 1 to 7. */
  readonly promise: number
  readonly text: string
}

const nameOf = ({ serial, step }: Pick<Arrival, 'serial' | 'step'>): string => `${serial}.${step}`

export function check(recording: Recording): Violation[] {
  const { observed, pages, intruded, invalid, deadLetters } = recording
  const violations: Violation[] = []
  const report = (promise: number, text: string): void => void violations.push({ promise, text })
  checkCompleteness(recording, report)
  for (const [name, arrivals] of [['the observer', observed] as const, ...pages])
    checkOrder(recording, name, arrivals, report)
  checkRemovals(recording, report)
  checkRepeats(recording, report)
  if (invalid.toSorted().join() !== deadLetters.toSorted().join())
    report(5, `the invalid calls are ${invalid.join()}, and the dead letters ${deadLetters.join()}`)
  for (const each of intruded) report(6, `a server with other keys published ${nameOf(each)}`)
  return violations
}

type Report = (promise: number, text: string) => void

function checkCompleteness({ transactions, observed, crashedMs }: Recording, report: Report): void {
  for (const each of observed)
    if (!transactions[each.serial].isCommitted) report(1, `${nameOf(each)} was rolled back`)
  const arrived = new Set(observed.map(nameOf))
  for (const { serial, isCommitted, count, writtenMs, committedMs } of transactions) {
    if (!isCommitted) continue
    for (let step = 0; step < count; step++) {
      if (arrived.has(nameOf({ serial, step }))) continue
      const follows = (other: Arrival): boolean =>
        other.serial === serial
          ? other.step > step
          : transactions[other.serial].writtenMs > committedMs
      const crashMs = crashedMs.find((ms) => ms > writtenMs)
      const wasUnsent = crashMs && !observed.some((other) => other.atMs < crashMs && follows(other))
      if (!wasUnsent) report(1, `${serial}.${step} was committed, and never published`)
    }
  }
}

/** A repeat may be out of order, so only first arrivals count. A page that reconnects may see a repeat first. */
function checkOrder(
  { transactions, forgotMs }: Recording,
  name: string,
  arrivals: readonly Arrival[],
  report: Report,
): void {
  const seen = new Set<string>()
  const steps = new Map<number, number>()
  let [latestMs, previousMs] = [0, 0]
  for (const each of arrivals) {
    if (name !== 'the observer' && forgotMs.some((ms) => ms > previousMs && ms < each.atMs)) {
      latestMs = 0
      steps.clear()
    }
    previousMs = each.atMs
    if (seen.has(nameOf(each))) continue
    seen.add(nameOf(each))
    const { writtenMs, committedMs } = transactions[each.serial]
    if (committedMs < latestMs || each.step < (steps.get(each.serial) ?? 0))
      report(2, `${nameOf(each)} reached ${name} after a later message`)
    latestMs = Math.max(latestMs, writtenMs)
    steps.set(each.serial, each.step)
  }
}

function checkRemovals({ transactions, pages }: Recording, report: Report): void {
  for (const { serial, removes, isCommitted, committedMs } of transactions) {
    if (!removes || !isCommitted) continue
    for (const each of pages.get(removes) ?? []) {
      if (each.serial === serial || transactions[each.serial].writtenMs > committedMs)
        report(3, `${removes} got ${nameOf(each)} after the recheck in ${serial}`)
    }
  }
}

function checkRepeats({ observed, forgotMs, versions }: Recording, report: Report): void {
  const lastMs = new Map<string, number>()
  const shown = new Map<number, number>()
  for (const each of observed) {
    const beforeMs = lastMs.get(nameOf(each))
    if (beforeMs && !forgotMs.some((ms) => ms > beforeMs && ms < each.atMs))
      report(4, `${nameOf(each)} was repeated while its id was remembered`)
    lastMs.set(nameOf(each), each.atMs)
    if (each.item !== undefined) shown.set(each.item, each.version)
  }
  for (const [item, version] of versions) {
    if (shown.get(item) !== version)
      report(4, `item ${item} ends at version ${shown.get(item)}, and is stored as ${version}`)
  }
}
