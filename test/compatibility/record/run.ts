// Records the fixtures of a release: npm run record-release -- <commit>
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../../support/programs/packaged.ts'
import { ROOT } from '../../support/process.ts'
import { extractCommit } from '../support/commits.ts'
import { RELEASES_DIR, type Release } from '../support/releases.ts'
import { recordData } from './data.ts'
import { recordEmbedded } from './embedded.ts'
import { recordPrograms } from './programs.ts'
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
  extractCommit(commit, root)
  console.log(`building ${name}`)
  await run(root, 'npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts'])
  await run(root, 'npm', ['run', 'build'])
  const has = (...folders: string[]) => folders.some((one) => existsSync(join(root, one)))
  const features = {
    hasGateways: has('server/control'),
    hasHistory: has('server/history'),
    hasPublishIds: has('server/broker/once'),
    hasStreams: has('web/stream', 'server/library/stream'),
    hasApi: has('shared/operations'),
    hasRecheck: has('shared/backend/channels', 'server/library/channels'),
    hasRecheckChannel: has('server/token/revoke/settling.ts'),
  }
  const recording = { root, scratch, ...features, target: join(RELEASES_DIR, name) }
  for (const part of ['standalone', 'gateway', 'snapshot', 'embedded', 'programs']) {
    rmSync(join(recording.target, part), { recursive: true, force: true })
  }
  writeJson(join(recording.target, 'release.json'), {
    name,
    commit,
    ...features,
  } satisfies Release)
  recordPrograms(recording)
  await recordSurface(recording)
  await recordData(recording)
  if (features.hasStreams) await recordStreams(recording)
  if (features.hasApi) await recordSnapshot(recording)
  if (features.hasRecheck) await recordEmbedded(recording)
  console.log(`recorded test/compatibility/releases/${name}`)
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
