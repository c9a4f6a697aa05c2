/** Deletes an entry after asking, unless the key has changed since. */
import type { VNode } from "preact"
import { useLayoutEffect, useRef } from "preact/hooks"
import { remove } from "../api/Entries.ts"
import { visible } from "../model/Format.ts"
import type { Entry } from "../model/Wire.ts"
import { useAction } from "../state/Polling.ts"
import { Failure } from "../ui/Notices.tsx"

export const DeleteDialog = ({ entry, onClose }: { readonly entry: Entry; readonly onClose: () => void }): VNode => {
  const dialog = useRef<HTMLDialogElement>(null)
  const { error, isBusy, run } = useAction()
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const close = () => dialog.current?.close()
  return (
    <dialog ref={dialog} class="card" aria-label="Delete this key?" onClose={onClose}>
      <div class="stack">
        <h2>Delete this key?</h2>
        <p class="mono">{visible(entry.key)}</p>
        <p class="hint">You can restore its value until the history is compacted.</p>
        <Failure error={error} />
        <div class="row spread">
          <button onClick={close}>Cancel</button>
          <button class="danger" aria-disabled={isBusy} onClick={() => run(() => remove(entry).then(close))}>
            Delete
          </button>
        </div>
      </div>
    </dialog>
  )
}
