/** The earlier versions of a key. The list follows the key, except while the user is reading it. */
import type { VNode } from "preact"
import { useRef, useState } from "preact/hooks"
import type { Current } from "../api/Entries.ts"
import { historyOf, type HistoryPage } from "../api/History.ts"
import type { Change } from "../api/Watch.ts"
import { preview } from "../model/Value.ts"
import type { Entry } from "../model/Wire.ts"
import { usePolled } from "../state/Polling.ts"
import { ChangeBadge } from "../ui/ChangeBadge.tsx"
import { Card } from "../ui/Layout.tsx"
import { Badge, Progress } from "../ui/Notices.tsx"
import { ValueView } from "./ValueView.tsx"

interface HistoryProps {
  readonly name: string
  readonly current: Current
  /** Null if the key cannot be changed now. */
  readonly onRestore: ((entry: Entry) => void) | null
}

interface Shown extends HistoryPage {
  /** The key's revision when the first page was loaded. */
  readonly head: string | undefined
  readonly pages: number
}

const useHistory = (name: string, current: Current, pages: number, isHeld: boolean) => {
  const wanted = useRef({ current, pages, isHeld })
  wanted.current = { current, pages, isHeld }
  return usePolled<Shown>(
    async (signal, last) => {
      const { current: { entry, revision }, isHeld, pages } = wanted.current
      if (last === undefined || (!isHeld && last.head !== entry?.modRevision)) {
        return { ...await historyOf(name, revision, signal), head: entry?.modRevision, pages: 1 }
      }
      if (last.pages >= pages || typeof last.next !== "number") return last
      const { changes, next } = await historyOf(name, last.next, signal)
      return { ...last, changes: [...last.changes, ...changes], next, pages: last.pages + 1 }
    },
    200,
    [name]
  )
}

const Summary = (
  { change: { entry, revision, type }, isCurrent }: { readonly change: Change; readonly isCurrent: boolean }
): VNode => (
  <>
    <span class="muted">revision {revision}</span>
    {isCurrent ? <Badge tone="accent">current</Badge> : <ChangeBadge type={type} />}
    <span class="mono clipped">{entry !== null && preview(entry.value)}</span>
  </>
)

export const KeyHistory = ({ current, name, onRestore }: HistoryProps): VNode => {
  const [open, setOpen] = useState<number | null>(null)
  const [pages, setPages] = useState(1)
  const isHeld = open !== null || pages > 1
  const loaded = useHistory(name, current, pages, isHeld)
  const { changes = [], head, next, pages: shown = 1 } = loaded.value ?? {}
  const follow = () => {
    setOpen(null)
    setPages(1)
  }
  const restore = (entry: Entry) => {
    follow()
    onRestore?.(entry)
  }
  const isBehind = isHeld && head !== current.entry?.modRevision
  return (
    <Card title="History" aside={isBehind && <button class="quiet" onClick={follow}>Show newer changes</button>}>
      <Progress of={loaded} />
      <ol class="history">
        {changes.map((change) => {
          const { entry, revision } = change
          const isCurrent = String(revision) === current.entry?.modRevision
          const summary = <Summary change={change} isCurrent={isCurrent} />
          if (entry === null) {
            return (
              <li key={revision}>
                <div class="version">{summary}</div>
              </li>
            )
          }
          const isOpen = open === revision
          return (
            <li key={revision}>
              <button class="version" aria-expanded={isOpen} onClick={() => setOpen(isOpen ? null : revision)}>
                {summary}
              </button>
              {!isCurrent && onRestore !== null && (
                <button
                  class="quiet"
                  aria-label={`Restore revision ${revision}`}
                  onClick={() => restore(entry)}
                >
                  Restore
                </button>
              )}
              {isOpen && <ValueView entry={entry} />}
            </li>
          )
        })}
      </ol>
      {typeof next === "number" && (
        <p>
          <button aria-disabled={pages > shown} onClick={() => setPages(shown + 1)}>Look further back</button>
        </p>
      )}
      {next === "compacted" && <p class="hint">Older history has been compacted.</p>}
      {next === "complete" && <p class="hint">There are no earlier changes.</p>}
    </Card>
  )
}
