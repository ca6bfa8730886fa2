import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Writes the man page, which the built server generates. */
const dist = join(import.meta.dirname, '../../dist')

mkdirSync(join(dist, 'man'), { recursive: true })
writeFileSync(
  join(dist, 'man/respcast.1'),
  execFileSync(process.execPath, [join(dist, 'server/main.js'), 'man']),
)
