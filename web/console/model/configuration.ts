import type { RespValue } from '../../../shared/protocol/resp/types.ts'
import type { CommandSource } from './command-log.ts'
import type { Command } from './commands.ts'
import { sentence } from './errors.ts'
import { fieldsOf, pairsOf, recordOf, textOf } from './reply.ts'

/** What a restart makes of a directive. */
interface AfterRestart {
  readonly value: string
  readonly source: string
  /** That is the value in effect. */
  readonly lasts: boolean
  /** The source is a flag, a variable or an option, which wins over the config file. */
  readonly overridesFile: boolean
}

/** A directive with its value. */
export interface ConfigurationRow {
  readonly name: string
  readonly value: string
  /** Present if the value is not the default: the default, and where the value was set. */
  readonly change: { readonly initial: string; readonly source: string } | undefined
  /** Undefined if it is not known. */
  readonly restart: AfterRestart | undefined
}

interface Configuration {
  /** Those that a restart changes come first, then those that differ from their default. */
  readonly rows: readonly ConfigurationRow[]
  /** The reason why this server cannot write its config file. */
  readonly whyNoRewrite: string | undefined
  /** Why the values after a restart are not known. */
  readonly restartError: unknown
}

interface Sender {
  send(command: Command, source?: CommandSource): Promise<RespValue>
}

export async function loadConfiguration(
  session: Sender,
  source: CommandSource,
): Promise<Configuration> {
  let restartError: unknown
  // The values are of use without the other two.
  const [values, changed, restart] = await Promise.all([
    session.send(['CONFIG', 'GET', '*'], source),
    ask(session, [], source).catch(() => undefined),
    ask(session, ['RESTART'], source).catch((error: unknown) => void (restartError = error)),
  ])
  const differing = restart && recordOf(restart.get('directives'))
  const rows = pairsOf(values).map(([key, bytes]): ConfigurationRow => {
    const [name, value] = [textOf(key), textOf(bytes)]
    const entry = changed?.get(name)
    const text = entry === undefined ? undefined : fieldsOf(entry)
    return {
      name,
      value,
      change: text && { initial: text('default'), source: text('source') },
      restart: differing && readRestart(differing.get(name), value),
    }
  })
  const rank = (row: ConfigurationRow): number => (isUnsaved(row) ? 0 : row.change ? 1 : 2)
  return {
    rows: rows.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name)),
    whyNoRewrite: sentence(textOf(restart?.get('no-rewrite'))) || undefined,
    restartError: changed && restartError,
  }
}

async function ask(
  session: Sender,
  options: readonly string[],
  source?: CommandSource,
): Promise<ReadonlyMap<string, RespValue>> {
  return recordOf(await session.send(['RESPCAST', 'CHANGED', ...options], source))
}

function readRestart(entry: RespValue | undefined, value: string): AfterRestart {
  if (entry === undefined) return { value, source: '', lasts: true, overridesFile: false }
  const text = fieldsOf(entry)
  return {
    value: text('value'),
    source: text('source'),
    lasts: text('lasts') === '1',
    overridesFile: text('overrides-file') === '1',
  }
}

/** Reports whether a restart would change the value. */
export function isUnsaved({ restart }: ConfigurationRow): boolean {
  return restart?.lasts === false
}

/** A directive whose lines CONFIG REWRITE would change. */
export interface Rewritten {
  readonly name: string
  readonly source: string
  /** Its value is this process's own: from a flag, a variable or an option. */
  readonly isOwn: boolean
}

/** A dry run of CONFIG REWRITE. */
export async function previewRewrite(session: Sender): Promise<Rewritten[]> {
  return Array.from(await ask(session, ['REWRITE']), ([name, entry]) => {
    const text = fieldsOf(entry)
    return { name, source: text('source'), isOwn: text('overrides-file') === '1' }
  })
}

/** A value on one line, with a mark for each line break. */
export function showValue(value: string): string {
  return value === '' ? '(empty)' : value.replaceAll('\n', ' ↵ ')
}
