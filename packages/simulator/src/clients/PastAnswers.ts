/** What the calls of `PastCalls` must answer, and when they may be refused. */
import type { ServiceError } from "@distkv/core"
import type { ShownEntry } from "./EntryModel.ts"
import type { PastInput, PastOutput } from "./PastCalls.ts"
import type { StoreMoments } from "./StoreMoments.ts"

/** The store at one revision. */
type Entries = ReadonlyMap<string, ShownEntry>

type Shown = ReadonlyArray<readonly [key: string, entry: ShownEntry]>

const isSame = (a: ShownEntry | null | undefined, b: ShownEntry | null | undefined): boolean =>
  a?.value === b?.value && a?.modRevision === b?.modRevision

const areSame = (found: Shown, expected: Shown): boolean =>
  found.length === expected.length &&
  found.every(([key, entry], i) => key === expected[i]![0] && isSame(entry, expected[i]![1]))

const compareBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

const inOrder = (
  entries: Entries,
  { prefix, reverse }: { readonly prefix: string; readonly reverse: boolean }
): Shown =>
  [...entries]
    .filter(([key]) => key.startsWith(prefix))
    .sort(([a], [b]) => reverse ? compareBytes(b, a) : compareBytes(a, b))

/** Compares an answer with the store at its revision. Returns what is wrong; null if nothing is. */
export const comparePast = (input: PastInput, output: PastOutput, entries: Entries): string | null => {
  if (input.at !== null && output.revision !== input.at) return "another revision"
  switch (output._tag) {
    case "Compacted":
      return input.op === "compact" ? null : "an answer of another kind"
    case "Many":
      if (input.op !== "getMany") return "an answer of another kind"
      return output.entries.length === input.keys.length &&
          output.entries.every((entry, i) => isSame(entry, entries.get(input.keys[i]!)))
        ? null
        : "wrong entries"
    case "Streamed":
      if (input.op !== "entries") return "an answer of another kind"
      return areSame(output.entries, inOrder(entries, input)) ? null : "wrong entries"
    case "Counted": {
      if (input.op !== "listAt") return "an answer of another kind"
      const { after, limit, reverse } = input
      const all = inOrder(entries, input)
      const left = after === null ? all : all.filter(([key]) => compareBytes(key, after) * (reverse ? -1 : 1) > 0)
      if (output.count !== all.length) return "wrong count"
      if (output.more !== left.length > limit) return "wrong about what is left"
      return areSame(output.entries, left.slice(0, limit)) ? null : "wrong list"
    }
  }
}

/**
 * Checks that a call was refused for a reason. `latest` is the highest revision that was known before the call.
 * Returns what is wrong; null if nothing is.
 */
export const compareRefusal = (
  input: PastInput,
  error: ServiceError,
  latest: number,
  { moments, positions }: StoreMoments
): string | null => {
  const { at, op } = input
  if (error._tag === "InvalidRequest") {
    if (op === "getAt" && input.stale) return "a stale read waits for its revision"
    if (at !== null && at > latest) return null
    // Minimal stores cannot copy a range backwards.
    const isBackwards = op === "entries" && at === null && input.reverse && error.message.includes("in reverse")
    return isBackwards ? null : `refused although revision ${latest} was known`
  }
  if (error._tag !== "Compacted") return null
  const { compactRevision } = error
  if (at === null) return "the present is never compacted"
  if (compactRevision >= moments.length) return "compacted up to a revision that never was"
  if (op !== "compact") return at < compactRevision ? null : "this revision was kept"
  const isCut = positions.some((position) => position.compactRevision === compactRevision)
  return at <= compactRevision && isCut ? null : "this revision was kept"
}
