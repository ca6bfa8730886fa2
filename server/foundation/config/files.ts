import { readFileSync, statSync, type Stats } from 'node:fs'
import { textOrEmpty } from '../base/text-encoding.ts'
import { DIRECTIVES, findDirective, type LineStart, type NameOf } from './directives.ts'
import { issuersOf } from './issuers.ts'
import type { Settings } from './settings.ts'
import type { FileTraits } from './spec.ts'

/** A file or directory that a configuration names. */
export interface ConfiguredFile extends FileTraits {
  /** As its line begins: `tls-key-file`, or `issuer shop secret-file`. */
  readonly directive: LineStart
  /** Absolute. */
  readonly path: string
}

/** Lists the files of all directives and `issuer` lines that have the trait `file` and are not empty. */
export function configuredFiles(settings: Settings): ConfiguredFile[] {
  const files = new Map<string, ConfiguredFile>()
  for (const { name, file } of DIRECTIVES) {
    if (file)
      files.set(name, { ...file, directive: name, path: settings.path(name as NameOf<'string'>) })
  }
  for (const [alias, property, text = ''] of settings.lines('issuer')) {
    const file = findDirective(`jwt-${property}`)?.file
    const directive: LineStart = `issuer ${alias} ${property}`
    if (file) files.set(directive, { ...file, directive, path: settings.inDir(text) })
  }
  return [...files.values()].filter(({ path }) => path !== '')
}

/** The status of a file; undefined if it is missing or out of reach. */
export function statOf(path: string): Stats | undefined {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}

/** Reports whether a path is a pipe or the like, of which a second read would block or return nothing. */
export function isReadOnce(path: string): boolean {
  const stats = statOf(path)
  return stats !== undefined && !stats.isFile() && !stats.isDirectory()
}

/** Reads a regular file as a byte string. Empty for anything else: a pipe can be read only once, and the file's own reader reports errors. */
export function readRegularFile(path: string): string {
  try {
    return statSync(path).isFile() ? readFileSync(path, 'latin1') : ''
  } catch {
    return ''
  }
}

/** As {@link readRegularFile}, decoded. Empty for a file that is no text. */
export function readRegularText(path: string): string {
  return textOrEmpty(Buffer.from(readRegularFile(path), 'latin1'))
}

/** Reports whether `history-save` applies. A gateway's history is in its upstream, and the default gives no server its first file. */
export function savesHistory(settings: Settings): boolean {
  if (!settings.boolean('history-save') || settings.text('upstream') !== '') return false
  if (settings.source('history-save').kind !== 'default') return true
  return settings.text('token-log-file') !== '' && issuersOf(settings).length > 0
}
