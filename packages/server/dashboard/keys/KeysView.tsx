/** The list of keys beside the selected one. A narrow screen shows only one of the two. */
import type { VNode } from "preact"
import { linkTo, type Place } from "../state/Place.ts"
import { KeyBrowser } from "./KeyBrowser.tsx"
import { KeyDetail } from "./KeyDetail.tsx"
import { NewKey } from "./NewKey.tsx"

export const KeysView = ({ place: { isNew, key, prefix } }: { readonly place: Place }): VNode => (
  <div class={isNew || key !== "" ? "keys selected" : "keys"}>
    <h1 class="unseen">Keys</h1>
    <KeyBrowser prefix={prefix} selected={key} />
    <div class="detail stack">
      <a class="back" href={linkTo("keys", { prefix })}>← Back to the list</a>
      {isNew && <NewKey prefix={prefix} />}
      {!isNew && key !== "" && <KeyDetail key={key} name={key} />}
      {!isNew && key === "" && <p class="card empty">Select a key to see its value and history.</p>}
    </div>
  </div>
)
