import { compareUnderDrops } from './drop-comparison.ts'
import { addedLatency, stallAtKill } from './gateways/delays.ts'
import { sustainedRate, upstreamMemory } from './gateways/recording.ts'
import { longestScript, sharedReads } from './gateways/scripts.ts'
import { conflation, fanOut, manyChannels, massResume, recording } from './loads.ts'
import type { Report } from './report.ts'

/** A benchmark that starts its own servers and reports several values. */
export interface HistoryScenario {
  readonly name: string
  /** @param scale Multiplies the size of the load; 1 is the full size. */
  readonly run: (scale: number) => Promise<Report>
}

/** The history benchmarks. `--only history:` selects them all, and `--only 'gateway history'` those with an upstream. */
export const HISTORY_SCENARIOS: readonly HistoryScenario[] = [
  { name: 'history: fan-out to 500 followers', run: fanOut },
  { name: 'history: recording without followers', run: recording },
  { name: 'history: resume from 100 messages behind', run: massResume },
  { name: 'history: memory with many channels', run: manyChannels },
  { name: 'history: conflation at 100 ms', run: conflation },
  { name: 'history: network drops', run: compareUnderDrops },
  { name: 'gateway history: sustained native publishes', run: sustainedRate },
  { name: 'gateway history: upstream memory', run: upstreamMemory },
  { name: 'gateway history: added latency', run: addedLatency },
  { name: 'gateway history: stall when the writer is killed', run: stallAtKill },
  { name: 'gateway history: longest script', run: longestScript },
  { name: 'gateway history: reads for a mass resume', run: sharedReads },
]
