/**
 * Measures the time and peak memory of saving and loading a full history, in real processes.
 *
 * `npm run measure -- snapshot`
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { CHANNEL_OVERHEAD_BYTES, MESSAGE_OVERHEAD_BYTES } from '../../server/history/tail.ts'
import { folderWith } from '../../test/support/folder.ts'
import { freePort } from '../../test/support/network/free-port.ts'
import { respcast } from '../../test/support/process.ts'
import { argvOf } from '../../test/support/core/settings.ts'
import { markdownTable } from '../table.ts'

const MB = 1_048_576

/** Megabytes of history, bytes of a payload, and messages of a channel. */
const SHAPES = [
  [32, 200, 100],
  [64, 200, 100],
  [128, 200, 100],
  [128, 10, 100],
  [128, 100, 1],
  [128, 10_000, 100],
] as const

/** Prints the peak resident kilobytes at the signal and at the exit. */
const PROBE = `for (const event of ['SIGTERM', 'exit']) process.on(event, () => console.error(process.resourceUsage().maxRSS))`

const ends: (() => unknown)[] = []
const onEnd = (end: () => unknown): void => void ends.unshift(end)

async function serve(cwd: string, work?: (redis: Redis) => Promise<void>) {
  const port = await freePort()
  const ports = { port: `${port}`, 'http-port': '0', 'admin-port': '0' }
  const env = { NODE_OPTIONS: '--max-semi-space-size=8 --require ./probe.cjs' }
  const run = respcast({ onEnd }, ['respcast.conf', ...argvOf(ports)], { cwd, env })
  await run.says('ready to accept connections')
  const redis = new Redis(port, '127.0.0.1')
  await work?.(redis)
  await redis.quit()
  run.child.kill('SIGTERM')
  const { output, errors } = await run.ended
  const [before, after] = errors.split('\n').map((kb) => Math.round(Number(kb) / 1024))
  const line = (msg: string) => JSON.parse(output.split('\n').find((one) => one.includes(msg))!)
  return { before, after, line }
}

const rows: string[][] = []
try {
  for (const [megabytes, bytes, perChannel] of SHAPES) {
    const conf = `history room:* age 3600\nhistory-save yes\nhistory-max-memory ${megabytes}mb\n`
    const cwd = folderWith({ 'respcast.conf': conf, 'probe.cjs': PROBE }, onEnd)
    const channelBytes = CHANNEL_OVERHEAD_BYTES + perChannel * (MESSAGE_OVERHEAD_BYTES + bytes)
    const count = Math.ceil((megabytes * MB) / channelBytes) * perChannel
    const first = await serve(cwd, async (redis) => {
      for (let at = 0; at < count;) {
        const batch = redis.pipeline()
        while (batch.length < 1_000 && at < count)
          batch.publish(`room:${Math.floor(at++ / perChannel)}`, 'x'.repeat(bytes))
        await batch.exec()
      }
    })
    const fileMb = Math.round(statSync(join(cwd, 'history.snapshot')).size / MB)
    const second = await serve(cwd)
    const [saved, loaded] = [first.line('history: saved'), second.line('history: loaded')]
    if (loaded.messages !== saved.messages) throw new Error('messages were lost')
    const content = `${saved.messages} of ${bytes} bytes in ${saved.channels} channels`
    const peaks = `${first.before}, ${first.after}, ${second.before}`
    rows.push([megabytes, content, fileMb, saved.ms, loaded.ms, peaks].map(String))
  }
} finally {
  for (const end of ends) await end()
}
const peak = 'Peak MB: serving, saving, loading'
console.log(
  markdownTable(['History, MB', 'Messages', 'File, MB', 'Save, ms', 'Load, ms', peak], rows),
)
