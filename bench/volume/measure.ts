import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { ranMs } from '../../test/chaos/soak/processor.ts'
import { withBed, type Bed, type Measured, type Setup } from './bed.ts'

/** A line of the table. */
export interface Row {
  /** Begins with the operation's name, if it measures one. */
  readonly name: string
  /** The usual size. */
  readonly size: number
  /** What the size counts. */
  readonly unit: string
  readonly directives?: readonly string[]
  /** Fills the server. @returns The work to measure, which throws if its result is wrong. */
  prepare(bed: Bed, size: number): Promise<() => Promise<unknown>>
}

export interface Result {
  readonly timeMs: number
  /** Of the main thread. */
  readonly cpuMs: number
  /** The peak of resident memory, above that at the start. */
  readonly growthMb: number
  /** The longest round trip of another client. */
  readonly waitMs: number
  /** The most CPU time within one round trip, which a busy machine distorts less. */
  readonly stallMs: number
}

/** Runs a row on a new server. */
export function measure(setup: Setup, row: Row, size: number): Promise<Result> {
  return withBed(setup, row.directives ?? [], async (bed) => {
    const work = await row.prepare(bed, size)
    return observe(bed.measured, work)
  })
}

async function observe({ pid, port }: Measured, work: () => Promise<unknown>): Promise<Result> {
  const file = join(import.meta.dirname, 'probe.mjs')
  const probe = new Worker(file, { workerData: { pid, port }, execArgv: [] })
  try {
    await once(probe, 'message')
    // Resets the peak.
    writeFileSync(`/proc/${pid}/clear_refs`, '5')
    const [startMb, startCpuMs, startMs] = [peakMb(pid), ranMs(pid), performance.now()]
    const [[worst], timeMs] = await Promise.all([
      once(probe, 'message').catch((cause: unknown) => {
        throw new Error('the process died', { cause })
      }),
      work().then(() => {
        probe.postMessage('stop', [])
        return performance.now() - startMs
      }),
    ])
    return { ...worst, timeMs, cpuMs: ranMs(pid) - startCpuMs, growthMb: peakMb(pid) - startMb }
  } finally {
    await probe.terminate()
  }
}

function peakMb(pid: number): number {
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1024
}
