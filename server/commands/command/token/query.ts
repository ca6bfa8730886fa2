import type { ErrorLine } from '../../../core/resp/reply-writer.ts'
import { FILTERS, type RevocationFilter } from '../../../access/token/revoke/filter.ts'
import {
  byAge,
  type ListPosition,
  type Revocation,
} from '../../../access/token/revoke/revocation.ts'
import type { RevocationTable } from '../../../access/token/revoke/table.ts'
import { readShownName } from '../../../access/token/revoke/user-pair.ts'
import { MAX_REVOCATION_PAGE } from '../../../../shared/operations/access-tasks.ts'
import { parseInteger } from '../arguments.ts'

const BAD_FILTER =
  'ERR TOKEN REVOCATIONS accepts SUB <sub>, USER <user> and CHANNEL <channel>, each at most once'

/** A user's candidates are sorted in one step up to this number. More are found by a time-sliced scan. */
const MAX_SORTED = 5_000

/** The arguments of TOKEN REVOCATIONS. */
export interface Query {
  readonly filter: RevocationFilter
  readonly sub: string | undefined
  readonly user: string | undefined
  /** The size of a page; undefined for the whole list. */
  readonly count: number | undefined
  readonly cursor: ListPosition | undefined
  readonly isReversed: boolean
}

/** @param words Byte strings. */
export function readQuery(words: readonly string[]): Query | ErrorLine {
  const options = new Map<string, string>()
  const tests: RevocationFilter[] = []
  for (let at = 0; at < words.length; at++) {
    const name = words[at]?.toUpperCase() ?? ''
    const value = name === 'REV' ? '' : words[++at]
    if (value === undefined || options.has(name)) return BAD_FILTER
    options.set(name, value)
    const test = FILTERS.get(name)?.(value)
    if (typeof test === 'string') return `ERR ${test}`
    if (test) tests.push(test)
    else if (!['COUNT', 'CURSOR', 'REV'].includes(name)) return BAD_FILTER
  }
  const count = parseInteger(options.get('COUNT') ?? '')
  if (options.has('COUNT') && (count === undefined || count < 1 || count > MAX_REVOCATION_PAGE)) {
    return `ERR COUNT must be between 1 and ${MAX_REVOCATION_PAGE}`
  }
  const cursor = /^(\d{1,16})-(\d{1,16})$/.exec(options.get('CURSOR') ?? '')
  if (options.has('CURSOR') && !cursor) return 'ERR CURSOR must be the cursor of the previous page'
  return {
    filter: (record) => tests.every((test) => test(record)),
    sub: options.get('SUB'),
    user: options.get('USER'),
    count,
    cursor: cursor ? { atMs: Number(cursor[1]), id: Number(cursor[2]) } : undefined,
    isReversed: options.has('REV'),
  }
}

export function cursorOf({ atMs, id }: ListPosition): string {
  return `${atMs}-${id}`
}

/** The records beyond the cursor that may pass the filter, in the query's order. */
export function candidatesOf(table: RevocationTable, query: Query): Iterable<Revocation> {
  const { cursor, isReversed } = query
  const sign = isReversed ? -1 : 1
  return (
    indexed(table, query)
      ?.filter((record) => !cursor || sign * byAge(record, cursor) > 0)
      .sort((one, other) => sign * byAge(one, other)) ?? table.walk(isReversed, cursor)
  )
}

function indexed({ subjects }: RevocationTable, { sub, user }: Query): Revocation[] | undefined {
  const name = sub ?? user
  if (name === undefined) return undefined
  const groups = [...new Set([name, readShownName(name).sub])].map((each) => subjects.of(each))
  if (sub === undefined) groups.push(subjects.general)
  const records: Revocation[] = []
  for (const group of groups) {
    for (const record of group) if (records.push(record) > MAX_SORTED) return undefined
  }
  return records
}
