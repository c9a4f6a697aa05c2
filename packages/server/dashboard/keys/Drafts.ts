/** Unsaved edits, by key. They survive a look at another view, and signing in again. */
import type { Editable } from "../model/Value.ts"
import type { Entry } from "../model/Wire.ts"
import { Store } from "../state/Store.ts"

export interface Draft extends Editable {
  /** The entry that saving may replace; null if the key must not exist. */
  readonly base: Entry | null
  /** A new time to live, or empty. */
  readonly ttl: string
  /** The earlier version that the draft started from. */
  readonly restored?: Entry
}

export const emptyDraft: Draft = { format: "Text", text: "", newline: "\n", base: null, ttl: "" }

export const drafts: Store<ReadonlyMap<string, Draft>> = new Store<ReadonlyMap<string, Draft>>(new Map())

export const setDraft = (key: string, draft: Draft | null): void => {
  const changed = new Map(drafts.value)
  if (draft === null) changed.delete(key)
  else changed.set(key, draft)
  drafts.set(changed)
}

/** The time to live with which a deleted entry comes back. */
export const ttlOf = (entry: Entry | null): string => {
  const ttl = entry?.ttl ?? null
  return ttl === null ? "" : ttl % 1000 === 0 ? `${ttl / 1000}s` : `${ttl}ms`
}

addEventListener("beforeunload", (event) => {
  if (drafts.value.size > 0) event.preventDefault()
})
