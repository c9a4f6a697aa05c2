/** The first few of possibly many items, one below the other. */
import type { ComponentChildren, VNode } from "preact"
import { count } from "../model/Format.ts"

const most = 4

export const Few = <A extends object | string>(
  { of, show }: { readonly of: ReadonlyArray<A>; readonly show: (item: A) => ComponentChildren }
): VNode =>
  of.length === 0 ? <span class="muted">–</span> : (
    <ul>
      {of.slice(0, most).map((item, i) => <li key={i}>{show(item)}</li>)}
      {of.length > most && <li class="hint">and {count(of.length - most)} more</li>}
    </ul>
  )
