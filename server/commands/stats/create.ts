import type { Config } from '../../foundation/config/store.ts'
import { Activity } from './activity.ts'
import { LoadSampler } from './load-sampler.ts'
import { processFacts, type MemoryFacts } from './process-facts.ts'
import { Samples, type SampledParts } from './samples.ts'

interface StatsHost extends Omit<SampledParts, 'facts'> {
  readonly config: Config
  readonly random: () => number
}

export type Stats = ReturnType<typeof createStats>

/** The samplers that measure the server over time. */
export function createStats(host: StatsHost, memory?: () => MemoryFacts) {
  const { clients, clock, config, counters, random, scheduler } = host
  const facts = processFacts(config, clock, memory)
  return {
    facts,
    load: new LoadSampler(clock, scheduler, clients, counters, () => void facts.memory()),
    samples: new Samples({ ...host, facts }),
    activity: new Activity(host, random),
  }
}
