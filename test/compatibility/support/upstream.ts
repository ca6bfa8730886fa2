import { onTestFinished } from 'vitest'
import { UPSTREAM } from '../../support/programs/programs.ts'
import { startRedisServer, type RunningServer } from '../../support/upstream/redis-servers.ts'

/** Starts an empty Valkey or Redis that ends with the test. */
export async function upstreamForTest(): Promise<RunningServer> {
  const upstream = await startRedisServer(UPSTREAM)
  onTestFinished(() => upstream.stop())
  return upstream
}
