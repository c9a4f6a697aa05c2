/** Tells what saving a draft will do, and lets the user resolve a conflict. */
import type { VNode } from "preact"
import type { Entry } from "../model/Wire.ts"
import { Notice } from "../ui/Notices.tsx"
import { type Draft, ttlOf } from "./Drafts.ts"
import { ValueView } from "./ValueView.tsx"

interface NotesProps {
  readonly draft: Draft
  /** The key as it is now. */
  readonly entry: Entry | null
  readonly onChange: (draft: Draft) => void
}

export const DraftNotes = ({ draft, entry, onChange }: NotesProps): VNode | null => {
  const { base, restored, ttl } = draft
  const leaseNote = entry === null && typeof (base ?? restored)?.lease === "string" &&
    " The key comes back without its lease."
  if (base?.modRevision === entry?.modRevision) {
    return restored === undefined
      ? null
      : (
        <Notice tone="plain">
          This is the value of revision {restored.modRevision}. Save to go back to it.{leaseNote}
        </Notice>
      )
  }
  const accept = () => onChange({ ...draft, base: entry, ttl: entry === null && ttl === "" ? ttlOf(base) : ttl })
  return (
    <>
      <Notice tone="warn">
        <strong>This key was {entry === null ? "deleted" : "changed"} while you were editing</strong>
        <p>
          {entry !== null && "Its new value is below. "}Your edit cannot be saved until you choose to keep
          it.{leaseNote}
        </p>
        <button type="button" onClick={accept}>Keep my edit</button>
      </Notice>
      {entry !== null && <ValueView entry={entry} />}
    </>
  )
}
