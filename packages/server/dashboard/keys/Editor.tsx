/** Edits a value as text, JSON or bytes, and saves it unless the key has changed. */
import type { ComponentChildren, VNode } from "preact"
import { useLayoutEffect, useRef } from "preact/hooks"
import { save } from "../api/Entries.ts"
import { size } from "../model/Format.ts"
import { type Format, formats, fromEditable, indentedTokens, toEditable } from "../model/Value.ts"
import { useAction } from "../state/Polling.ts"
import { Choice, FileButton, Form, verbatim } from "../ui/Controls.tsx"
import { Failure } from "../ui/Notices.tsx"
import type { Draft } from "./Drafts.ts"

interface EditorProps {
  readonly name: string
  readonly draft: Draft
  readonly onChange: (draft: Draft) => void
  readonly onClose: (isSaved: boolean) => void
  /** Shown above the value. */
  readonly children: ComponentChildren
}

const maxFileBytes = 4 * 2 ** 20

const converted = (draft: Draft, format: Format): Draft => {
  if ((draft.format === "Bytes") === (format === "Bytes")) return { ...draft, format }
  const next = toEditable(fromEditable({ ...draft, format: format === "Bytes" ? "Text" : "Bytes" }), format)
  if (next.format !== format) {
    throw new Error("this value is binary or mixes line endings, so editing it as text would change it")
  }
  return { ...draft, ...next }
}

const lifetimeOf = ({ base }: Draft): string =>
  typeof base?.lease === "string"
    ? "Keep the lease"
    : typeof base?.ttl === "number"
    ? "Keep the time left"
    : "None, or like 30s"

export const Editor = ({ children, draft, name, onChange, onClose }: EditorProps): VNode => {
  const { error, isBusy, run } = useAction()
  const area = useRef<HTMLTextAreaElement>(null)
  useLayoutEffect(() => area.current?.form?.querySelector<HTMLElement>("[required], textarea")?.focus(), [
    draft.restored,
    draft.base
  ])
  const submit = () =>
    run(async () => {
      await save(name, fromEditable(draft), draft.base, draft.ttl.trim())
      onClose(true)
    })
  const indent = () => {
    fromEditable(draft) // refuses invalid JSON
    onChange({ ...draft, text: indentedTokens(draft.text).join("") })
  }
  const load = async (file: File) => {
    if (file.size > maxFileBytes) throw new Error(`the editor takes files of up to ${size(maxFileBytes)}`)
    onChange({ ...draft, ...toEditable(new Uint8Array(await file.arrayBuffer())) })
  }
  const shortcut = (event: KeyboardEvent) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) area.current?.form?.requestSubmit()
  }
  return (
    <Form class="stack" onSubmit={submit}>
      {children}
      <div class="row spread">
        <Choice
          label="Edit as"
          options={formats}
          chosen={draft.format}
          onChoose={(to) => run(() => onChange(converted(draft, to)))}
        />
        <div class="row">
          {draft.newline === "\r\n" && <span class="hint">Lines end with CRLF</span>}
          {draft.format === "JSON" && <button type="button" onClick={() => run(indent)}>Indent</button>}
          <FileButton onPick={(file) => run(() => load(file))} />
        </div>
      </div>
      <textarea
        {...verbatim}
        ref={area}
        aria-label="Value"
        rows={10}
        readOnly={isBusy}
        value={draft.text}
        onKeyDown={shortcut}
        onInput={(event) => onChange({ ...draft, text: event.currentTarget.value })}
      />
      <Failure error={error} />
      <div class="row spread">
        <label class="row hint">
          Time to live
          <input
            {...verbatim}
            placeholder={lifetimeOf(draft)}
            value={draft.ttl}
            onInput={(event) => onChange({ ...draft, ttl: event.currentTarget.value })}
          />
        </label>
        <div class="row">
          <button type="button" disabled={isBusy} onClick={() => onClose(false)}>Discard</button>
          <button class="primary" aria-disabled={isBusy} title="Ctrl+Enter">Save</button>
        </div>
      </div>
    </Form>
  )
}
