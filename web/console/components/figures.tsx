import type { ComponentChildren } from 'preact'
import { Problem } from './problem.tsx'

/** A row of headline figures. */
export function Tiles(props: {
  readonly tiles: readonly (readonly [title: string, value: string, detail: string])[]
}) {
  return (
    <ul class="tiles" data-testid="tiles">
      {props.tiles.map(([title, value, detail]) => (
        <li key={title}>
          <span class="quiet">{title}</span>
          <b>{value}</b>
          <span class="quiet small">{detail}</span>
        </li>
      ))}
    </ul>
  )
}

/** A row of a {@link Ranking}. */
export interface RankingRow {
  readonly key: string
  readonly name: ComponentChildren
  readonly figures: readonly string[]
  /** Length of its bar, relative to the other rows. */
  readonly weight?: number
}

/** A card with a short table of names and figures. */
export function Ranking(props: {
  readonly title: string
  readonly note?: string
  /** Titles of the columns, that of the names first. */
  readonly columns: readonly string[]
  /** Undefined while they are loading. */
  readonly rows: readonly RankingRow[] | undefined
  readonly empty: string
  readonly error?: unknown
}) {
  const { rows = [], error } = props
  const most = Math.max(1, ...rows.map(({ weight = 0 }) => weight))
  return (
    <section class="card ranking" aria-label={props.title}>
      <h2>
        {props.title} <span class="quiet">{props.note}</span>
      </h2>
      <Problem error={error} />
      {rows.length === 0 && error === undefined && (
        <p class="quiet">{props.rows ? props.empty : 'Loading ...'}</p>
      )}
      {rows.length > 0 && (
        <div>
          <table>
            <thead>
              <tr>
                {props.columns.map((title) => (
                  <th key={title} scope="col">
                    {title}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map(({ key, name, figures, weight = 0 }) => (
                <tr key={key}>
                  <td style={{ '--share': weight / most }}>{name}</td>
                  {figures.map((figure, at) => (
                    <td key={at}>{figure}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  )
}
