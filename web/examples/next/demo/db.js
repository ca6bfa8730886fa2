// Stands in for your database. Each row is a JSON file, so several processes can share it.
import { createHash, randomUUID } from 'node:crypto'
import { link, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

export const db = {
  sessions: table('sessions'),
  messages: table('messages'),
  removals: table('removals'),
  chats: table('chats'),
}

function table(name) {
  const path = (file) =>
    join(/* turbopackIgnore: true */ process.env.DATA_DIR ?? 'data', name, file)
  // Keys come from browsers, so they are not safe as file names.
  const pathOf = (key) =>
    path(
      `${createHash('sha256')
        .update(JSON.stringify([key]))
        .digest('hex')}.json`,
    )

  // Through a draft, so that no process reads half a row.
  async function write(key, row, commit) {
    const draft = path(randomUUID())
    await mkdir(path('.'), { recursive: true })
    await writeFile(draft, JSON.stringify(row))
    await commit(draft, pathOf(key)).finally(() => rm(draft, { force: true }))
  }

  return {
    get: (key) => read(pathOf(key)),
    set: (key, row) => write(key, row, rename),
    delete: (key) => rm(pathOf(key), { force: true }),
    /** Returns the stored row, which is the earlier one if the key exists. */
    async insert(key, row) {
      await write(key, row, link).catch(ignore('EEXIST'))
      return read(pathOf(key))
    },
    async all() {
      const files = (await readdir(path('.')).catch(ignore('ENOENT'))) ?? []
      const rows = []
      for (const file of files) if (file.endsWith('.json')) rows.push(await read(path(file)))
      return rows.filter(Boolean)
    },
  }
}

function read(path) {
  return readFile(path, 'utf8').then(JSON.parse, ignore('ENOENT'))
}

function ignore(code) {
  return (error) => {
    if (error.code !== code) throw error
  }
}
