import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '../../support/programs/packaged.ts'
import { newFolder, writeJson, writeText, type Recording } from './recording.ts'

const OPTIONS = [
  ...['--channels', 'news,news:*,room:*', '--origin', 'https://app.example'],
  ...['--history', 'room:* count 50', '--presence', 'room:*'],
  ...['--hook', 'room:* http://127.0.0.1:3000/hook'],
]

/** Records the files that `respcast init` writes, and the variables that it prints with `--env`. */
export async function recordInit(recording: Recording): Promise<void> {
  const target = join(recording.target, 'init')
  const init = async (dir: string, flags: readonly string[]): Promise<string> => {
    const main = join(recording.root, 'dist/server/main.js')
    return (await run(dir, process.execPath, [main, 'init', ...flags], {})).stdout
  }
  for (const [variant, flags] of Object.entries({ plain: [], options: OPTIONS })) {
    // In a folder that exists, it writes no .gitignore, which would hide the fixture.
    const dir = newFolder(recording)
    const [, password] = /with the password (\S+)/.exec(await init(dir, flags)) ?? []
    cpSync(dir, join(target, variant, 'dir'), { recursive: true })
    writeJson(join(target, variant, 'admin.json'), { password })
  }
  writeText(
    join(recording.target, 'init.env'),
    await init(recording.scratch, ['--env', ...OPTIONS]),
  )
}
