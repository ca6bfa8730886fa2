import type { HistoryScenario } from '../history/scenarios.ts'
import { idleTraffic, largeRoom, loginRate, removal } from './loads.ts'

/** The presence benchmarks. `--only presence:` selects them all. */
export const PRESENCE_SCENARIOS: readonly HistoryScenario[] = [
  { name: 'presence: idle traffic', run: idleTraffic },
  { name: 'presence: large room, standalone', run: largeRoom },
  { name: 'presence: large room of a killed gateway', run: removal },
  { name: 'presence: logins, standalone', run: (scale) => loginRate(scale, false) },
  { name: 'presence: logins with an upstream', run: (scale) => loginRate(scale, true) },
]
