import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { Resource } from '../../model/resource.ts'
import { matchesFilter, rankOf } from '../../model/table.ts'
import { DataTable } from './data-table.tsx'
import type { TableProps } from './data-table.tsx'
import { Problem } from '../problem.tsx'

/** Properties of a table with a filter. */
interface FilteredTableProps<Row> extends Omit<TableProps<Row>, 'rows' | 'rank'> {
  readonly resource: Resource<readonly Row[]>
  readonly filterLabel: string
  /** The texts of a row that the filter searches. Must be a stable or pure function. Left out if the server filters. */
  readonly textsOf?: (row: Row) => readonly string[]
  /** Rows whose name matches the filter come before those that match elsewhere. */
  readonly nameOf?: (row: Row) => string
  /** A further condition on rows. Must be a stable function. */
  readonly where?: (row: Row) => boolean
  readonly onFilter?: (filter: string) => void
  /** Another key makes another table: sorting and position start over, the filter stays. */
  readonly tableKey?: string
  /** Before the filter. */
  readonly choice?: ComponentChildren
  /** After the filter. */
  readonly actions?: ComponentChildren
  /** Above the table. */
  readonly note?: ComponentChildren
}

/** A table of a loaded list, with a filter. */
export function FilteredTable<Row>(props: FilteredTableProps<Row>) {
  const {
    resource,
    filterLabel,
    textsOf,
    nameOf,
    where,
    tableKey,
    choice,
    actions,
    note,
    onFilter,
    ...table
  } = props
  const { value, error, loading } = resource
  const [filter, setFilter] = useState('')
  const rows = useMemo(
    () =>
      (value ?? []).filter(
        (row) => (where?.(row) ?? true) && (!textsOf || matchesFilter(filter, textsOf(row))),
      ),
    [value, filter, where],
  )
  // A list that could not be loaded is not known to be empty.
  const noRows = value ? 'No matches.' : 'Not loaded.'
  const empty = value?.length === 0 ? table.empty : noRows
  return (
    <>
      <div class="toolbar">
        {choice}
        <FilterBox
          label={filterLabel}
          value={filter}
          shown={rows.length}
          total={value?.length ?? 0}
          onInput={(text) => {
            setFilter(text)
            onFilter?.(text)
          }}
        />
        {actions}
      </div>
      <Problem error={error} />
      {note}
      <DataTable
        key={tableKey}
        {...table}
        rows={rows}
        rank={nameOf && filter.trim() ? (row) => rankOf(filter, nameOf(row)) : undefined}
        empty={loading ? 'Loading ...' : empty}
      />
    </>
  )
}

/** The filter field of a table. The key `/` moves to it. */
function FilterBox(props: {
  readonly value: string
  readonly label: string
  /** Number of rows shown, out of the total. */
  readonly shown: number
  readonly total: number
  readonly onInput: (value: string) => void
}) {
  const count = props.total.toLocaleString('en')
  return (
    <div class="filter">
      <input
        type="search"
        data-filter
        aria-label={props.label}
        placeholder={props.label}
        value={props.value}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
      <span class="quiet" role="status">
        {props.shown === props.total ? count : `${props.shown.toLocaleString('en')} of ${count}`}
      </span>
    </div>
  )
}
