/** Builds and drives the open-loop load generator, `openload.c`. */
import { compile, startOnLoadCore } from '../c-program.ts'
import type { Load } from './loads.ts'

/** The result of publishing at one rate. */
export interface Trial {
  readonly rate: number
  readonly planned: number
  /** Less than `planned` if backpressure stopped the publisher. */
  readonly published: number
  readonly deliveries: number
  /** Until the last delivery. */
  readonly seconds: number
  /** Cores that the server used. */
  readonly cpu: number
  /** Near 1, the generator may be the bottleneck. */
  readonly generatorBusy: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** From the reply to PUBLISH until the delivery; 0 for protocols without replies. */
  readonly delayP99Ms: number
  /** With the option `lossy`: subscribers that got a gap, and those that lost a message without one. */
  readonly gapped: number
  readonly unnotified: number
}

/** Connected subscribers and a publisher. */
export interface Generator {
  /** @throws Error A connection was closed, or a message was lost. */
  readonly run: (rate: number, seconds: number) => Promise<Trial>
  /** Ends the current trial early. */
  endTrial(): void
  stop(): void
}

/** @returns The path of the binary. */
export function buildGenerator(folder: string): string {
  return compile('latency/openload.c', folder)
}

/** @param target The generator's options for the protocol, ports and process of the server. */
export async function connectGenerator(
  binary: string,
  target: Readonly<Record<string, string | number>>,
  { channels, subscribers }: Pick<Load, 'channels' | 'subscribers'>,
): Promise<Generator> {
  const options = Object.entries({ ...target, channels, subscribers })
  const args = options.flatMap(([name, value]) => [`--${name}`, String(value)])
  const { child, nextLine } = startOnLoadCore([binary, ...args])
  await nextLine()
  return {
    run: async (rate, seconds) => {
      child.stdin.write(`${rate} ${seconds}\n`)
      return JSON.parse(await nextLine()) as Trial
    },
    endTrial: () => void child.kill('SIGUSR1'),
    stop: () => void child.kill(),
  }
}
