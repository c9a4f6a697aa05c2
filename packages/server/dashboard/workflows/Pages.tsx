/** Lists whose pages are named by cursors. */
import type { Page } from "@distkv/jobs/internal/reports"
import type { VNode } from "preact"
import { useMemo } from "preact/hooks"
import { type Loaded, usePolled } from "../state/Polling.ts"
import { Store, useStore } from "../state/Store.ts"
import { Pager } from "../ui/Controls.tsx"

/** Loads the current page again and again. A change of `inputs` goes back to the first one. */
export const usePages = <A extends Pick<Page<unknown>, "next">>(
  load: (after: string | undefined, signal: AbortSignal) => Promise<A>,
  inputs: ReadonlyArray<unknown>
): readonly [loaded: Loaded<A>, pager: VNode] => {
  const store = useMemo(() => new Store<ReadonlyArray<string>>([]), inputs)
  const cursors = useStore(store)
  const loaded = usePolled((signal) => load(cursors.at(-1), signal), 2000, [store, cursors])
  const next = loaded.value?.next ?? null
  const turn = (page: number) => store.set([...cursors, next ?? ""].slice(0, page))
  return [loaded, <Pager page={cursors.length} hasNext={next !== null} onTurn={turn} />]
}
