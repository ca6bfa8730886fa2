import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { nextRow, sortRows } from '../../model/table.ts'
import type { Sorting } from '../../model/table.ts'
import { useRowWindow } from './row-window.ts'

const PHONE = matchMedia('(max-width: 44rem)')
const isPhone = signal(PHONE.matches)
PHONE.addEventListener('change', () => (isPhone.value = PHONE.matches))

/** A column of a table. */
export interface Column<Row> {
  readonly key: string
  readonly title: string
  /** A track of a CSS grid: `8rem`, `minmax(0, 2fr)`. */
  readonly width: string
  /** Remains a column on a phone. The other columns are listed below each row there, with their titles. */
  readonly narrow?: boolean
  readonly align?: 'end'
  /** Value that rows are sorted by, and that the cell shows by default. A column without it cannot be sorted. */
  readonly value?: (row: Row) => string | number
  /** Content of the cell, where it is more than the value. */
  readonly cell?: (row: Row) => ComponentChildren
}

/** Selection of rows by check boxes. */
interface Selection {
  readonly keys: ReadonlySet<string>
  readonly onChange: (keys: ReadonlySet<string>) => void
}

/** Properties of a table. */
export interface TableProps<Row> {
  /** Accessible name. */
  readonly label: string
  readonly rows: readonly Row[]
  readonly columns: readonly Column<Row>[]
  /** Initial sorting. */
  readonly initialSorting?: Sorting
  /** Rows of a lower rank come first, until the operator chooses a sorting. */
  readonly rank?: ((row: Row) => number) | undefined
  readonly selection?: Selection
  /** Wraps long text instead of truncating it. Phones have no tooltips, so text always wraps there. */
  readonly wraps?: boolean
  /** Shown if there are no rows. */
  readonly empty: ComponentChildren
  readonly rowKey: (row: Row) => string
  /** Called on a click on a row, and on Enter. */
  readonly onOpen?: (row: Row) => void
}

/**
 * A table of any length: only the visible rows are in the document. Arrow keys, Home and End move through it, Enter opens a row,
 * the space bar selects it (WAI-ARIA pattern "grid").
 */
export function DataTable<Row>(props: TableProps<Row>) {
  const { columns, selection } = props
  const id = useId()
  const scroller = useRef<HTMLDivElement>(null)
  const [chosen, setSorting] = useState<Sorting>()
  const sorting = chosen ?? props.initialSorting
  const rank = chosen ? undefined : props.rank
  const [wanted, setWanted] = useState<{ index: number; key: string | undefined }>()

  const rows = useMemo(() => {
    const by = columns.find(({ key }) => key === sorting?.key)?.value
    return sortRows(sortRows(props.rows, by, sorting), rank, { key: '', descending: false })
  }, [props.rows, columns, chosen])
  // The active row keeps its identity while a live list changes. If it goes, the next one takes its place.
  const active = useMemo(() => {
    if (!wanted) return -1
    const index = rows.findIndex((row) => props.rowKey(row) === wanted.key)
    return index >= 0 ? index : Math.min(wanted.index, rows.length - 1)
  }, [rows, wanted])
  const setActive = (index: number): void => {
    const row = rows[index]
    const key = row === undefined ? undefined : props.rowKey(row)
    setWanted((old) => (old?.index === index && old.key === key ? old : { index, key }))
  }
  useLayoutEffect(() => {
    if (active >= 0) setActive(active)
  }, [rows])
  const sort = (next: Sorting): void => {
    setSorting(next)
    setWanted({ index: 0, key: undefined })
    scroller.current?.scrollTo({ top: 0 })
  }

  const keys = useMemo(() => rows.map(props.rowKey), [rows])
  const visible = useRowWindow(scroller, keys)
  const { from, to } = visible
  const move = (index: number): void => {
    setActive(index)
    visible.reveal(index)
  }
  const pressed = (event: KeyboardEvent): void => {
    if (event.target !== event.currentTarget) return
    const row = rows[active]
    const next = nextRow(event.key, active, rows.length, visible.page)
    if (next !== undefined) move(next)
    else if (event.key === 'Enter' && row) props.onOpen?.(row)
    else if (event.key === ' ' && row && selection) toggle(selection, props.rowKey(row))
    else return
    event.preventDefault()
  }
  const isNarrow = isPhone.value
  const { shown, folded } = useMemo(
    () => ({
      shown: columns.filter(({ narrow }) => !isNarrow || narrow),
      folded: columns.filter(({ narrow }) => isNarrow && !narrow),
    }),
    [columns, isNarrow],
  )
  const tracks = [...(selection ? ['1rem'] : []), ...shown.map(({ width }) => width)]

  return (
    <div
      class="table"
      role="grid"
      ref={scroller}
      style={{ '--columns': tracks.join(' ') }}
      data-wraps={props.wraps === true || isNarrow}
      tabindex={0}
      aria-label={props.label}
      aria-rowcount={rows.length + 1}
      aria-multiselectable={selection !== undefined}
      aria-activedescendant={active >= from && active < to ? `${id}-${active}` : undefined}
      onKeyDown={pressed}
      onScroll={visible.onScroll}
      onFocusIn={() => {
        if (!wanted) setActive(0)
      }}
    >
      <HeadRow {...props} columns={shown} rows={rows} sorting={sorting} onSort={sort} />
      <div class="table-body" role="rowgroup">
        <div role="presentation" style={{ height: `${visible.pixelsAbove}px` }} />
        {rows.slice(from, to).map((row, offset) => (
          <BodyRow
            key={props.rowKey(row)}
            {...props}
            columns={shown}
            folded={folded}
            row={row}
            id={`${id}-${from + offset}`}
            index={from + offset}
            isActive={from + offset === active}
            onActivate={() => setActive(from + offset)}
          />
        ))}
        <div role="presentation" style={{ height: `${visible.pixelsBelow}px` }} />
        {rows.length === 0 && (
          <div role="row" class="table-empty">
            <div role="gridcell">{props.empty}</div>
          </div>
        )}
      </div>
    </div>
  )
}

function HeadRow<Row>(
  props: TableProps<Row> & {
    readonly sorting: Sorting | undefined
    readonly onSort: (sorting: Sorting) => void
  },
) {
  const { selection, sorting } = props
  const allChosen =
    props.rows.length > 0 && props.rows.every((row) => selection?.keys.has(props.rowKey(row)))
  return (
    <div role="rowgroup" class="table-head">
      <div class="table-row" role="row" aria-rowindex={1}>
        {selection && (
          <div role="columnheader">
            <input
              type="checkbox"
              aria-label="Select all shown rows"
              checked={allChosen}
              onChange={() =>
                selection.onChange(new Set(allChosen ? [] : props.rows.map(props.rowKey)))
              }
            />
          </div>
        )}
        {props.columns.map((column) => {
          const isSorted = sorting?.key === column.key
          const direction = sorting?.descending ? 'descending' : 'ascending'
          return (
            <div
              key={column.key}
              role="columnheader"
              class={column.align}
              aria-sort={isSorted ? direction : undefined}
            >
              {column.value ? (
                <button
                  type="button"
                  onClick={() =>
                    props.onSort({
                      key: column.key,
                      descending: isSorted ? !sorting.descending : column.align === 'end',
                    })
                  }
                >
                  {column.title}
                  <span aria-hidden="true">
                    {isSorted ? (sorting.descending ? ' ↓' : ' ↑') : ''}
                  </span>
                </button>
              ) : (
                column.title
              )}
            </div>
          )
        })}
      </div>
    </div>
  )
}

function BodyRow<Row>(
  props: TableProps<Row> & {
    readonly row: Row
    /** Columns that are listed below the row. */
    readonly folded: readonly Column<Row>[]
    readonly id: string
    readonly index: number
    readonly isActive: boolean
    readonly onActivate: () => void
  },
) {
  const { row, selection } = props
  const key = props.rowKey(row)
  const isChosen = selection?.keys.has(key) ?? false
  const cells = useMemo(
    () => (
      <>
        {props.columns.map((column) => (
          <div key={column.key} role="gridcell" class={column.align}>
            {contentOf(column, row)}
          </div>
        ))}
        <FoldedCell columns={props.folded} row={row} />
      </>
    ),
    [row, props.columns, props.folded],
  )
  const element = useRef<HTMLDivElement>(null)
  // Tab reaches the controls of the active row alone, and then leaves the table.
  useLayoutEffect(() => {
    for (const control of element.current?.querySelectorAll<HTMLElement>('a, button, input') ??
      []) {
      control.tabIndex = props.isActive ? 0 : -1
    }
  }, [cells, props.isActive])
  // A row that goes hands the focus to its table.
  useLayoutEffect(() => {
    const own = element.current
    return () => {
      if (own?.contains(document.activeElement))
        own.closest<HTMLElement>('[role=grid]')?.focus({ preventScroll: true })
    }
  }, [])
  return (
    <div
      ref={element}
      id={props.id}
      class="table-row"
      role="row"
      aria-rowindex={props.index + 2}
      aria-selected={selection ? isChosen : undefined}
      data-active={props.isActive}
      data-opens={props.onOpen !== undefined}
      data-key={key}
      onClick={(event) => {
        props.onActivate()
        const isControl =
          event.target instanceof Element && event.target.closest('button, a, input')
        if (!isControl) props.onOpen?.(row)
      }}
    >
      {selection && (
        <div role="gridcell">
          <input
            type="checkbox"
            aria-label={`Select ${key}`}
            checked={isChosen}
            onChange={() => toggle(selection, key)}
          />
        </div>
      )}
      {cells}
    </div>
  )
}

/** The columns that do not fit on a phone, as titles and values. Empty values are left out. */
function FoldedCell<Row>(props: { readonly columns: readonly Column<Row>[]; readonly row: Row }) {
  const items = props.columns.flatMap((column) => {
    const content = contentOf(column, props.row)
    if (!content && content !== 0) return []
    return (
      <div key={column.key}>
        <dt>{column.title}</dt> <dd>{content}</dd>
      </div>
    )
  })
  if (items.length === 0) return null
  return (
    <div role="gridcell" class="table-folded">
      <dl>{items}</dl>
    </div>
  )
}

function toggle(selection: Selection, key: string): void {
  const keys = new Set(selection.keys)
  if (!keys.delete(key)) keys.add(key)
  selection.onChange(keys)
}

/** A text may be cut to the width of the column: the tooltip has all of it. */
function contentOf<Row>(column: Column<Row>, row: Row): ComponentChildren {
  if (column.cell) return column.cell(row)
  const value = column.value?.(row)
  return typeof value === 'string' && value !== '' ? <span title={value}>{value}</span> : value
}
