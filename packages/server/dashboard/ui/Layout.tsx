/** Cards, tables and lists of facts. */
import type { ComponentChildren, VNode } from "preact"

interface CardProps {
  readonly title: string
  readonly aside?: ComponentChildren
  readonly children: ComponentChildren
}

export const Card = ({ aside, children, title }: CardProps): VNode => (
  <section class="card stack" aria-label={title}>
    <div class="row spread">
      <h2>{title}</h2>
      <div class="row hint">{aside}</div>
    </div>
    {children}
  </section>
)

interface TableProps {
  readonly columns: ReadonlyArray<string>
  readonly rows: ReadonlyArray<{ readonly id: string | number; readonly cells: ReadonlyArray<ComponentChildren> }>
  /** Shown if there are no rows. Null shows nothing. */
  readonly empty: ComponentChildren
}

/** On a narrow screen, each row becomes a block with labelled cells. */
export const Table = ({ columns, empty, rows }: TableProps): VNode | null =>
  rows.length === 0 ? empty === null ? null : <p class="empty">{empty}</p> : (
    <table>
      <thead>
        <tr>{columns.map((name) => <th key={name} scope="col">{name}</th>)}</tr>
      </thead>
      <tbody>
        {rows.map(({ cells, id }) => (
          <tr key={id}>{cells.map((cell, i) => <td key={i} data-label={columns[i]}>{cell}</td>)}</tr>
        ))}
      </tbody>
    </table>
  )

/** Facts that are null are left out. */
export const Facts = ({ of }: { readonly of: Readonly<Record<string, string | null>> }): VNode => (
  <dl class="facts">
    {Object.entries(of).map(([name, fact]) =>
      fact !== null && (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{fact}</dd>
        </div>
      )
    )}
  </dl>
)
