import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The fixtures: one folder per release, named after its commit. */
export const RELEASES_DIR = join(import.meta.dirname, '../releases')

/** The file with the public names of a release. */
export const SURFACE = 'surface.json'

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
}

/** Reads a JSON file of a release's fixtures. */
export function readFixture(release: string, ...path: readonly string[]): unknown {
  return JSON.parse(readFileSync(join(RELEASES_DIR, release, ...path), 'utf8'))
}

/** Lists the recorded releases. */
export function releases(): Release[] {
  return readdirSync(RELEASES_DIR).map((name) => readFixture(name, 'release.json') as Release)
}

/** The release before the current version. It alone has its public names recorded. */
export function previousRelease(): Release {
  const release = releases().find(({ name }) => existsSync(join(RELEASES_DIR, name, SURFACE)))
  if (release === undefined) throw new Error(`no release has a ${SURFACE}`)
  return release
}

/** Lists a folder of a release's fixtures. */
export function listFixtures(release: string, folder: string): string[] {
  return readdirSync(join(RELEASES_DIR, release, folder))
}
