/** Creates a key. An existing one is never replaced. */
import type { VNode } from "preact"
import { useState } from "preact/hooks"
import { linkTo, linkToKey } from "../state/Place.ts"
import { useStore } from "../state/Store.ts"
import { verbatim } from "../ui/Controls.tsx"
import { Card } from "../ui/Layout.tsx"
import { drafts, emptyDraft, setDraft } from "./Drafts.ts"
import { Editor } from "./Editor.tsx"

/** The draft is kept under a name that no key can have. */
const unnamed = ""

export const NewKey = ({ prefix }: { readonly prefix: string }): VNode => {
  const [name, setName] = useState(prefix)
  const draft = useStore(drafts).get(unnamed) ?? emptyDraft
  const close = (isSaved: boolean) => {
    setDraft(unnamed, null)
    location.replace(isSaved ? linkToKey(name) : linkTo("keys", { prefix }))
  }
  return (
    <Card title="New key">
      <Editor name={name} draft={draft} onChange={(changed) => setDraft(unnamed, changed)} onClose={close}>
        <label class="field">
          Key<input
            {...verbatim}
            class="mono"
            required
            value={name}
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
      </Editor>
    </Card>
  )
}
