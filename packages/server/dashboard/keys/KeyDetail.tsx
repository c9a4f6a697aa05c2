/** One key, kept up to date: its value or the editor, and its history. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { type Current, currentOf } from "../api/Entries.ts"
import { count, duration, visible } from "../model/Format.ts"
import { fromBase64, toEditable } from "../model/Value.ts"
import type { Entry } from "../model/Wire.ts"
import { linkTo } from "../state/Place.ts"
import { unlessFailed, usePolled } from "../state/Polling.ts"
import { mayWrite } from "../state/Session.ts"
import { useStore } from "../state/Store.ts"
import { useFocus } from "../ui/Controls.tsx"
import { Facts } from "../ui/Layout.tsx"
import { Progress } from "../ui/Notices.tsx"
import { DeleteDialog } from "./DeleteDialog.tsx"
import { DraftNotes } from "./DraftNotes.tsx"
import { type Draft, drafts, emptyDraft, setDraft, ttlOf } from "./Drafts.ts"
import { Editor } from "./Editor.tsx"
import { KeyHistory } from "./KeyHistory.tsx"
import { ValueView } from "./ValueView.tsx"

const factsOf = ({ createRevision, expiresInMs, lease, modRevision, ttl, version }: Entry) => ({
  "Version": count(version),
  "Changed": `revision ${modRevision}`,
  "Created": `revision ${createRevision}`,
  "Lease": lease,
  "Time to live": typeof ttl === "number" ? duration(ttl) : null,
  "Expires in": expiresInMs === undefined ? null : duration(expiresInMs)
})

export const KeyDetail = ({ name }: { readonly name: string }): VNode => {
  const loaded = usePolled<Current>((signal, last) => currentOf(name, last, signal), 1000, [name])
  const [deleting, setDeleting] = useState<Entry | null>(null)
  const heading = useFocus<HTMLHeadingElement>()
  const draft = useStore(drafts).get(name)
  const current = loaded.value
  const entry = current?.entry ?? null
  const canChange = mayWrite() && current !== undefined && draft === undefined
  const change = (changed: Draft) => setDraft(name, changed)
  const draftOf = (from: Entry): Draft => ({
    ...toEditable(fromBase64(from.value)),
    base: entry,
    ttl: entry === null ? ttlOf(from) : ""
  })
  const close = () => {
    setDraft(name, null)
    setDeleting(null)
    heading.current?.focus()
  }
  return (
    <>
      <section class="card stack" aria-label="Selected key">
        <div class="row spread">
          <h2 ref={heading} class="mono key" tabIndex={-1}>{visible(name)}</h2>
          <div class="row">
            {canChange && (
              <button class="primary" onClick={() => change(entry === null ? emptyDraft : draftOf(entry))}>
                {entry === null ? "Create" : "Edit"}
              </button>
            )}
            <a class="button" href={linkTo("watch", { key: name })}>Watch</a>
            {canChange && entry !== null && <button class="danger" onClick={() => setDeleting(entry)}>Delete</button>}
          </div>
        </div>
        <Progress of={loaded} />
        {entry !== null && <Facts of={factsOf(entry)} />}
        {draft === undefined && entry !== null && <ValueView entry={entry} />}
        {draft === undefined && current?.entry === null &&
          unlessFailed(loaded, <p class="empty">This key does not exist.</p>)}
        {draft !== undefined && current !== undefined && (
          <Editor name={name} draft={draft} onChange={change} onClose={close}>
            <DraftNotes draft={draft} entry={entry} onChange={change} />
          </Editor>
        )}
      </section>
      {current !== undefined && (
        <KeyHistory
          name={name}
          current={current}
          onRestore={canChange
            ? (restored) => change({ ...draftOf(restored), restored })
            : null}
        />
      )}
      {deleting !== null && <DeleteDialog entry={deleting} onClose={close} />}
    </>
  )
}
