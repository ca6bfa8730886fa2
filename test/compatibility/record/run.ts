// Records the fixtures of the newest release: npm run record-release -- <commit>
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { checkOut } from '../support/commits.ts'
import { releases, RELEASES_DIR, SURFACE, type Release } from '../support/releases.ts'
import { recordData } from './data.ts'
import { recordEmbedded } from './embedded.ts'
import { recordInit } from './init.ts'
import { newFolder, writeJson } from './recording.ts'
import { recordSnapshot } from './snapshot.ts'
import { recordStreams } from './streams.ts'
import { recordSurface } from './surface.ts'

const [revision, ...rest] = process.argv.slice(2)
if (revision === undefined || rest.length > 0) {
  console.error('usage: npm run record-release -- <commit>')
  process.exit(2)
}
const commit = (
  await run(ROOT, 'git', ['rev-parse', '--verify', `${revision}^{commit}`])
).stdout.trim()
const name = commit.slice(0, 7)
const scratch = mkdtempSync(join(tmpdir(), 'respcast-record-'))
try {
  const root = newFolder({ scratch })
  console.log(`building ${name}`)
  await checkOut(commit, root)
  await run(root, 'npm', ['run', 'build'])
  const recording = { root, scratch, target: join(RELEASES_DIR, name) }
  rmSync(recording.target, { recursive: true, force: true })
  for (const each of releases()) rmSync(join(RELEASES_DIR, each.name, SURFACE), { force: true })
  writeJson(join(recording.target, 'release.json'), {
    name,
    commit,
    hasGateways: true,
    hasHistory: true,
    hasPublishIds: true,
    hasStreams: true,
    hasApi: true,
    hasRecheck: true,
  } satisfies Release)
  await recordSurface(recording)
  await recordInit(recording)
  await recordData(recording)
  await recordStreams(recording)
  await recordSnapshot(recording)
  await recordEmbedded(recording)
  console.log(`recorded test/compatibility/releases/${name}`)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
