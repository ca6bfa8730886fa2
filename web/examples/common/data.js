import { mkdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { DatabaseSync } from 'node:sqlite'

/** Opens an example's SQLite database. Returns it and its folder, which outlasts a restart. */
export function openData(name) {
  const folder = resolve(process.env.DATA_DIR ?? tmpdir(), `respcast-${name}`)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  return { folder, db: new DatabaseSync(join(folder, 'data.sqlite')) }
}
