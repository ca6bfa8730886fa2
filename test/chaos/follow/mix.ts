import { Dice } from '../../support/model/dice.ts'
import type { StageOptions } from '../stage.ts'
import { HISTORY_FAULTS, type HistoryFault } from './faults.ts'
import { OPERATIONS } from './operations.ts'

type Topology = StageOptions['topology']

const ALL = { ...HISTORY_FAULTS, ...OPERATIONS }

/** A slow fault takes part in the first pass, and then in one of this many. */
const SLOW_PASSES = 3

function supports(topology: Topology, { topologies }: HistoryFault): boolean {
  return topologies?.includes(topology) ?? true
}

/** @throws Error The topology has no fault or operation of this name. */
export function faultOf(topology: Topology, name: string): HistoryFault {
  const fault = ALL[name]
  if (fault && supports(topology, fault)) return fault
  throw new Error(`the ${topology} topology has no fault '${name}'`)
}

/** Picks the faults and operations that a topology supports, in shuffled passes. `previous-release` needs a build of it. */
export function mixFaults(
  topology: Topology,
  count: number,
  seed: number,
  hasPrevious = false,
): string[] {
  const dice = new Dice(seed)
  const supported = Object.entries(ALL).filter(
    ([name, fault]) => supports(topology, fault) && (hasPrevious || name !== 'previous-release'),
  )
  const plan: string[] = []
  for (let pass = 0; plan.length < count; pass++) {
    const names = supported
      .filter(([, { slowOn }]) => pass % SLOW_PASSES === 0 || !slowOn?.includes(topology))
      .map(([name]) => name)
    plan.push(...dice.shuffled(names))
  }
  return plan.slice(0, count)
}
