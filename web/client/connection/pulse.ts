import { ownCause } from './connection.ts'
import type { Connection } from './connection.ts'
import { elapsedMs } from '../elapsed.ts'
import type { ClientTimer, Environment } from '../environment.ts'
import type { Link } from './link.ts'

/** Longest interval of the checks; a shorter heartbeat is checked twice in its time. Milliseconds. */
const MAX_PERIOD_MS = 10_000

/** Delay of a timer that shows that the device slept. Milliseconds. */
const DRIFT_MS = 5000

/** Upper limit of the factor by which timeouts in a row extend the next probe's deadline. */
const MAX_PATIENCE = 16

/** Settings of a pulse. Milliseconds. */
interface PulseSettings {
  readonly heartbeatMs: number
  readonly probeTimeoutMs: number
}

/**
 * Detects dead connections that were never closed.
 *
 * A lost network closes no connection, and a sleeping device misses a close. So a link is probed by `PING` when nothing was
 * received for long, when the page wakes up, and when a timer shows that time has jumped. A link that stays silent is replaced.
 * A busy link gets a `PING` at the same interval, to keep the start of a possible gap recent.
 *
 * @param woke Called when the page may have slept, and its timers with it.
 * @returns A function that stops the checks.
 */
export function startPulse(
  connection: Connection,
  environment: Environment,
  settings: PulseSettings,
  woke: () => void,
): () => void {
  const { clock } = environment
  // A heartbeat of 0 probes at every check; it must not make the checks spin.
  const periodMs =
    settings.heartbeatMs > 0 ? Math.min(MAX_PERIOD_MS, settings.heartbeatMs / 2) : MAX_PERIOD_MS
  let timer: ClientTimer
  let probed: Link | undefined
  /** The link whose checkpoint `PING` is in flight. */
  let checked: Link | undefined

  /**
   * A WebSocket reports no partial message, so a large one on a slow link looks like silence. Each timeout extends the next deadline,
   * or a resumed subscription would fail at that message forever.
   */
  let patience = 1

  function beat(): void {
    const wallMs = clock.wallMs()
    const dueMs = settings.heartbeatMs - silenceOf(connection.online)
    const waitMs = dueMs > 0 ? Math.min(periodMs, Math.ceil(dueMs)) : periodMs
    timer = clock.after(waitMs, () => {
      beat()
      if (clock.wallMs() - wallMs - waitMs > DRIFT_MS) wake()
      else void probe(settings.heartbeatMs)
      void checkpoint()
    })
  }

  function silenceOf(link: Link | undefined): number {
    return link ? elapsedMs(clock) - link.lastReceivedMs : 0
  }

  /** The page may have slept, or the network changed: ends a wait, and probes the link. */
  function wake(): void {
    woke()
    connection.wake()
    void probe(0)
  }

  /** Probes the link if it has been silent for the given time. */
  async function probe(silentMs: number): Promise<void> {
    const link = connection.online
    if (!link || link === probed || silenceOf(link) < silentMs) return
    probed = link
    const { lastReceivedMs } = link
    const deadline = clock.after(settings.probeTimeoutMs * patience, () => {
      if (link !== connection.online) return
      probed = undefined
      // Any data shows that the link works: the reply may wait behind a backlog.
      if (link.lastReceivedMs > lastReceivedMs) return
      patience = Math.min(4 * patience, MAX_PATIENCE)
      connection.abandon(ownCause('lost', 'ping timed out'))
    })
    // An error is an answer as well.
    await ping(link)
    deadline.cancel()
    if (link === probed) probed = undefined
  }

  /** Has no deadline: on a slow link, the reply waits behind a backlog. */
  async function checkpoint(): Promise<void> {
    const link = connection.online
    if (!link || link === probed || link === checked) return
    if (elapsedMs(clock) - link.checkpointMs < settings.heartbeatMs) return
    checked = link
    await ping(link)
    if (link === checked) checked = undefined
  }

  async function ping(link: Link): Promise<void> {
    const { checkpointMs } = link
    await link.ping()
    if (link.checkpointMs > checkpointMs) patience = 1
  }

  const endWake = environment.onWake(wake)
  const endSuspend = environment.onSuspend?.(() => connection.suspend())
  beat()
  return () => {
    timer.cancel()
    endWake()
    endSuspend?.()
  }
}
