import { parseId } from '../../../shared/base/id.ts'
import type { Answer } from './answers.ts'
import { readClients, type ConnectionRow } from './client-list.ts'
import type { Command } from './commands.ts'
import { numberOf, recordOf } from './reply.ts'

const MIN_ROWS_PER_GATEWAY = 50

interface ConnectionList {
  readonly rows: readonly ConnectionRow[]
  /** Matching connections, including those that were not loaded. */
  readonly total: number
}

/** The command that lists the connections which contain all words. The gateways share `rowCount` equally. */
export function searchCommand(words: string, rowCount: number, gatewayCount: number): Command {
  const count = Math.max(MIN_ROWS_PER_GATEWAY, Math.floor(rowCount / gatewayCount))
  const match = words === '' ? [] : ['MATCH', words.replaceAll(/\S+/g, asStored)]
  return ['RESPCAST', 'CLIENTS', ...match, 'COUNT', String(count)]
}

/** Reads the gateways' replies to {@link searchCommand}. */
export function readSearch(answers: readonly Answer[]): ConnectionList {
  const totals = answers.map(({ reply }) => numberOf(recordOf(reply).get('total')) ?? 0)
  return { rows: readClients(answers), total: totals.reduce((sum, each) => sum + each, 0) }
}

/** The server searches IDs as plain numbers, and roles without `role:`. A number alone, or with a port's five digits, may be part of an address. */
function asStored(word: string): string {
  const id = /^(#|id=|\d+:\d{6})/.test(word) ? parseId(word) : undefined
  return id === undefined ? word.replace(/^role:(?=.)/, '') : `id=${id}`
}
