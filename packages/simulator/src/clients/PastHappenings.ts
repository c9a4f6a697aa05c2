/** Counts what calls have shown of the past, for `Coverage`. */
import { entriesPage } from "../world/SimNode.ts"
import type { Call, CallOutput } from "./History.ts"
import { isPast, type PastInput } from "./PastCalls.ts"

/** These must happen in many runs. */
export const pastHappenings = [
  "getAt of the past",
  "getMany of the past",
  "listAt of the past",
  "entries of the past",
  "getMany of the present",
  "listAt of the present",
  "entries of the present",
  "range copied",
  "page in reverse",
  "count beyond the page",
  "deleted entry returned",
  "history dropped",
  "dropped revision refused",
  "future revision refused",
  "future revision awaited"
] as const
export type PastHappening = (typeof pastHappenings)[number]

/** Adds the calls of a run. */
export const countPast = (calls: ReadonlyArray<Call>, happened: (name: PastHappening) => void): void => {
  for (const { input, latest, result } of calls) {
    if (result._tag === "Answered" && result.output._tag === "Deleted" && result.output.previous) {
      happened("deleted entry returned")
    }
    if (!isPast(input)) continue
    if (result._tag === "Answered") countAnswer(input, result.output, latest, happened)
    if (result._tag !== "Failed") continue
    if (result.error._tag === "Compacted") happened("dropped revision refused")
    if (result.error._tag === "InvalidRequest") happened("future revision refused")
  }
}

const countAnswer = (
  input: PastInput,
  output: CallOutput,
  latest: number,
  happened: (name: PastHappening) => void
): void => {
  if (input.op === "compact") return happened("history dropped")
  if (input.op === "getAt" || (input.at !== null && input.at < latest)) happened(`${input.op} of the past`)
  else if (input.at === null) happened(`${input.op} of the present`)
  if (input.at !== null && input.at > latest) happened("future revision awaited")
  if (output._tag === "Streamed" && input.at === null && output.entries.length > entriesPage) happened("range copied")
  if (output._tag !== "Counted") return
  if (output.count > output.entries.length) happened("count beyond the page")
  if (input.op === "listAt" && input.reverse) happened("page in reverse")
}
