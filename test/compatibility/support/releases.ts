import { readdirSync, readFileSync } from 'node:fs'
import { extname, join } from 'node:path'

/** The fixtures: one folder per release, named after its commit. */
export const RELEASES_DIR = join(import.meta.dirname, '../releases')

/** A recorded release: its `release.json`. */
export interface Release {
  readonly name: string
  /** The full commit hash. */
  readonly commit: string
  /** It can run as a gateway in front of an upstream. */
  readonly hasGateways: boolean
  /** It has history and presence. */
  readonly hasHistory?: boolean
  /** It has XPUBLISH, and its gateways keep the ids in the upstream. */
  readonly hasPublishIds?: boolean
  /** It has `respcast/stream`. */
  readonly hasStreams?: boolean
  /** It has the backend API, `history-save`, audit logs of commands and `respcast/answers`. */
  readonly hasApi?: boolean
  /** It has `recheck`, merged revocations, the moderation log, user digests, `/admin` and `.respcast/embedded`. */
  readonly hasRecheck?: boolean
  /** It has `recheckChannel`, revocation purposes, history floors, and a stored secret in `.respcast/embedded`. */
  readonly hasRecheckChannel?: boolean
}

/** Reads a JSON file of a release's fixtures. */
export function readFixture(release: string, ...path: readonly string[]): unknown {
  return JSON.parse(readFileSync(join(RELEASES_DIR, release, ...path), 'utf8'))
}

/** Lists the recorded releases. */
export function releases(): Release[] {
  return readdirSync(RELEASES_DIR).map((name) => readFixture(name, 'release.json') as Release)
}

/** Lists the files below a folder of a release's fixtures, as relative paths. */
export function listFiles(release: string, folder: string): string[] {
  return listFixtures(release, folder).flatMap((name) =>
    extname(name) ? name : listFiles(release, `${folder}/${name}`).map((file) => `${name}/${file}`),
  )
}

/** Lists a folder of a release's fixtures. */
export function listFixtures(release: string, folder: string): string[] {
  return readdirSync(join(RELEASES_DIR, release, folder))
}
