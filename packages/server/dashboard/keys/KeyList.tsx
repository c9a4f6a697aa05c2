/** The keys of a folder or a search, a page at a time. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { browse, type KeyPage, type Row, type Search, search } from "../api/Browse.ts"
import { plural, visible } from "../model/Format.ts"
import { linkTo } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { Pager } from "../ui/Controls.tsx"
import { Icon } from "../ui/Icons.tsx"
import { Badge, Progress } from "../ui/Notices.tsx"

export interface Selection {
  readonly prefix: string
  readonly selected: string
}

/** The list is one stop for Tab. The arrow keys move within it. */
export const KeyRows = ({ prefix, rows, selected }: Selection & { readonly rows: ReadonlyArray<Row> }): VNode => {
  const current = rows.find(({ entry }) => entry?.key === selected)
  return (
    <ul class="rows">
      {rows.map((row) => {
        const { entry, path } = row
        return (
          <li key={path}>
            <a
              href={linkTo("keys", entry === null ? { prefix: path } : { prefix, key: path })}
              aria-current={row === current}
              tabIndex={row === (current ?? rows[0]) ? 0 : -1}
            >
              <Icon name={entry === null ? "folder" : "entry"} />
              <span class="mono">{visible(path.slice(prefix.lastIndexOf("/") + 1) || path)}</span>
              {typeof entry?.lease === "string" && <Badge tone="plain">lease</Badge>}
              {typeof entry?.ttl === "number" && <Badge tone="plain">ttl</Badge>}
            </a>
          </li>
        )
      })}
    </ul>
  )
}

/** A `filter` that is a string extends the prefix. */
export const KeyPages = ({ filter, prefix, selected }: Selection & { readonly filter: Search | string }): VNode => {
  const [starts, setStarts] = useState<ReadonlyArray<string>>([])
  const after = starts.at(-1) ?? ""
  const isFolder = typeof filter === "string"
  const loaded = usePolled<KeyPage>(
    (signal) => isFolder ? browse(prefix + filter, after, signal) : search(prefix, filter, after, signal),
    isFolder ? 1500 : null,
    [after]
  )
  const { next = null, rows, searched } = loaded.value ?? {}
  const typed = isFolder ? filter : filter.text
  const turn = (page: number) => setStarts([...starts, next ?? ""].slice(0, page))
  return (
    <>
      <Progress of={loaded} />
      {rows !== undefined && rows.length > 0 && <KeyRows prefix={prefix} selected={selected} rows={rows} />}
      {isFolder && rows?.length === 0 && unlessFailed(loaded, <p class="empty">No keys here.</p>)}
      {searched !== undefined && (
        <p class="hint" role="status">
          {plural(rows?.length ?? 0, "match", "matches")} in{" "}
          {plural(searched, "key")}.{next !== null && " The search continues on the next page."}
        </p>
      )}
      {typed !== "" && rows?.every(({ path }) => path !== prefix + typed) === true && (
        <a class="hint" href={linkTo("keys", { prefix, key: prefix + typed })}>
          Open the history of {visible(prefix + typed)}
        </a>
      )}
      <Pager page={starts.length} hasNext={next !== null} onTurn={turn} />
    </>
  )
}
