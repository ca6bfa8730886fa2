import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../test/support/network/free-port.ts'
import { connectRaw } from '../test/support/wire/resp-client.ts'
import { startRespcast, type BenchServer } from './servers.ts'

const ROOT = join(import.meta.dirname, '..')

/** Not in the shared configuration, which also has to start builds without this command. */
export async function allowFollowing(server: BenchServer): Promise<void> {
  const admin = await connectRaw(server.port)
  await admin.assertReply(['ACL', 'SETUSER', 'role:bench', '+xsubscribe'], '+OK\r\n')
  admin.destroy()
}

/** Runs `work` against a new standalone Respcast whose tokens may follow channels, then stops the server. */
export async function withRespcast<Result>(
  directives: readonly string[],
  work: (server: BenchServer) => Promise<Result>,
): Promise<Result> {
  const server = await startRespcast(await freePort(), await freePort(), ROOT, 0, directives)
  try {
    await allowFollowing(server)
    return await work(server)
  } finally {
    await server.stop()
  }
}

/** Reads a server's current and peak resident memory. */
export function memoryOf({ pid }: BenchServer): { 'resident MB': number; 'peak MB': number } {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const megabytes = (field: string): number =>
    Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1024)
  return { 'resident MB': megabytes('VmRSS'), 'peak MB': megabytes('VmHWM') }
}
