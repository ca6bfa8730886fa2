import { findDirective } from './directives.ts'
import { ISSUER_DIRECTIVES } from './issuers.ts'
import { valueOf, type Setting, type SettingMap } from './settings.ts'
import { parseValue, type Parsed } from './values.ts'

/** The three versions of a configuration that a reload merges. */
interface Versions {
  /** The sources as they were last read. */
  readonly base: SettingMap
  /** In effect, with the changes of CONFIG SET. */
  readonly current: SettingMap
  /** The sources now. */
  readonly next: SettingMap
}

/** A live directive, or a property of a named issuer, with its text in each version. */
interface Entry extends Record<keyof Versions, string> {
  /** As its line begins. */
  readonly name: string
  /** The alias of its issuer, or `default`. */
  readonly issuer: string | undefined
  readonly credential: string | undefined
}

/** The settings that a reload applies, and what becomes of the values from CONFIG SET. */
export interface Merged {
  readonly settings: SettingMap
  readonly kept: readonly string[]
  /** Excludes values that an edit of their own line overrides. */
  readonly reverted: readonly string[]
}

/** Carries credentials from CONFIG SET over into a reloaded configuration, unless they were also edited in its file. */
export function keepCredentials(versions: Versions): Merged {
  const entries = entriesOf(versions)
  const edited = entries.filter(({ base, next }) => base !== next)
  const set = entries.filter(({ base, current, next }) => base === next && current !== next)
  const isOverridden = ({ issuer, credential }: Entry): boolean =>
    edited.some(
      (edit) =>
        edit.issuer === issuer &&
        ((credential !== undefined && edit.credential === credential) ||
          isRemoved(issuer, entries)),
    )
  // A password that was only cleared returns, so that a reload never leaves the server more open than its file.
  const isCleared = ({ issuer, credential }: Entry): boolean =>
    issuer === undefined &&
    !set.some((each) => each.credential === credential && each.current !== '')
  const candidates = set.filter((entry) => !isOverridden(entry) && !isCleared(entry))
  // A key works only with the rest of its issuer, such as the algorithms.
  const rekeyed = candidates
    .filter(({ credential }) => credential === 'key')
    .map(({ issuer }) => issuer)
  const kept = candidates
    .filter(({ issuer, credential }) => credential !== undefined || rekeyed.includes(issuer))
    .map(({ name }) => name)
  const settings = new Map(versions.next)
  for (const [name, setting] of versions.current) {
    if (kept.includes(name)) settings.set(name, setting)
  }
  if (kept.some((name) => name.startsWith('issuer ')))
    settings.set('issuer', mergeIssuers(versions, kept))
  return {
    settings,
    kept,
    reverted: set.map(({ name }) => name).filter((name) => !kept.includes(name)),
  }
}

/** An issuer that one side has removed cannot be merged property by property. */
function isRemoved(issuer: string | undefined, entries: readonly Entry[]): boolean {
  const name = issuer === 'default' ? 'jwt-issuer' : `issuer ${issuer} issuer`
  const iss = entries.find((entry) => entry.name === name)
  return (
    issuer !== undefined &&
    iss !== undefined &&
    iss.base !== '' &&
    (iss.current === '' || iss.next === '')
  )
}

function entriesOf(versions: Versions): Entry[] {
  const entries = new Map<string, Entry>()
  const entryOf = (name: string, issuer?: string, credential?: string): Entry => {
    const entry = entries.get(name) ?? { name, issuer, credential, base: '', current: '', next: '' }
    entries.set(name, entry)
    return entry
  }
  for (const version of ['base', 'current', 'next'] as const) {
    for (const [name, { directive, text }] of versions[version]) {
      if (name === 'issuer' || !directive.mutable || directive.protected) continue
      const issuer = ISSUER_DIRECTIVES.some((each) => each === name) ? 'default' : undefined
      entryOf(name, issuer, directive.credential)[version] = text
    }
    for (const line of valueOf(issuerSetting(versions[version]), 'lines')) {
      const [alias, property] = line
      const credential = findDirective(`jwt-${property}`)?.credential
      entryOf(nameOf(line), alias, credential)[version] += JSON.stringify(line)
    }
  }
  return [...entries.values()]
}

function mergeIssuers({ current, next }: Versions, kept: readonly string[]): Setting {
  const { directive, source } = issuerSetting(current)
  const isKept = (line: readonly string[]): boolean => kept.includes(nameOf(line))
  const lines = [
    ...valueOf(issuerSetting(next), 'lines').filter((line) => !isKept(line)),
    ...valueOf(issuerSetting(current), 'lines').filter(isKept),
  ]
  let merged: Parsed = { value: [], text: '' }
  for (const line of lines) {
    const parsed = parseValue(directive, line, merged.value)
    // Each line was validated when it was read.
    if (!('reason' in parsed)) merged = parsed
  }
  return { directive, ...merged, source }
}

function issuerSetting(settings: SettingMap): Setting {
  return settings.get('issuer') as Setting
}

function nameOf([alias, property]: readonly string[]): string {
  return `issuer ${alias} ${property}`
}
