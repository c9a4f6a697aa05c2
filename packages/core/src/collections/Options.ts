/** The options of a collection's calls. Those of `DistKv` that return or keep raw bytes are not among them. */
import { attachNames } from "../requests/AttachChecks.ts"
import { callNames, writeNames } from "../requests/Checks.ts"

const range = ["prefix", "from", "to"]
const entries = [...callNames, ...range, "after", "reverse", "consistency", "minRevision", "atRevision", "onInvalid"]

export const optionNames: Readonly<
  Record<"getMany" | "set" | "update" | "delete" | "entries" | "list" | "watch" | "live", ReadonlyArray<string>>
> = {
  getMany: [...callNames, "consistency", "minRevision", "atRevision"],
  set: [...writeNames, ...attachNames, "ifRevision"],
  update: [...callNames, ...attachNames, "initial"],
  delete: [...writeNames, "ifRevision"],
  entries,
  list: [...entries, "limit", "count"],
  watch: [...range, "key", "initial", "sinceRevision", "progress"],
  live: ["staleAfter", "awaitReady"]
}
