/** Calls of simulated clients that read the past, or several keys at one revision, and that drop the history. */
import type { DistKv, Entry, ServiceError } from "@distkv/core"
import { copyRange } from "@distkv/core/internal/simulator"
import { Effect, Stream } from "effect"
import { textOf } from "../invariants/state/AppliedHistory.ts"
import type { Prng } from "../world/Prng.ts"
import type { ShownEntry } from "./EntryModel.ts"

/** `at` is the revision to read; null for the present one. */
export type PastInput =
  | { readonly op: "getAt"; readonly key: string; readonly at: number; readonly stale: boolean }
  | {
    readonly op: "listAt"
    readonly prefix: string
    readonly at: number | null
    readonly limit: number
    readonly reverse: boolean
    /** The key after which the page begins; null for the first page. */
    readonly after: string | null
  }
  | { readonly op: "getMany"; readonly keys: ReadonlyArray<string>; readonly at: number | null }
  | {
    readonly op: "entries"
    readonly prefix: string
    readonly at: number | null
    readonly reverse: boolean
    readonly pauseMs: number
  }
  | { readonly op: "compact"; readonly at: number }

export type PastOutput =
  /** A page, and the number of entries on all pages. */
  | {
    readonly _tag: "Counted"
    readonly revision: number
    readonly entries: ReadonlyArray<readonly [key: string, entry: ShownEntry]>
    readonly count: number
    readonly more: boolean
  }
  | { readonly _tag: "Many"; readonly revision: number; readonly entries: ReadonlyArray<ShownEntry | null> }
  | {
    readonly _tag: "Streamed"
    readonly revision: number
    readonly entries: ReadonlyArray<readonly [key: string, entry: ShownEntry]>
  }
  | { readonly _tag: "Compacted"; readonly revision: number }

const pastOps: ReadonlySet<string> = new Set<PastInput["op"]>(["getAt", "listAt", "getMany", "entries", "compact"])

export const isPast = (input: { readonly op: string }): input is PastInput => pastOps.has(input.op)

/** Chooses a call. `latest` is the highest revision that clients know. */
export const drawPast = (random: Prng, keys: number, latest: number): PastInput => {
  const key = () => `${random.chance(0.5) ? "m/" : "k"}${random.int(1, keys)}`
  const prefix = random.chance(0.5) ? "m/" : "k"
  // Mostly a recent revision, because the others may be dropped, and sometimes one that does not exist yet.
  const back = random.pick([3, 30, 300, latest])
  const at = random.chance(0.05) ? latest + random.int(1, 3) : Math.max(1, latest - random.int(0, back))
  const mayBePresent = random.chance(0.5) ? null : at
  const kind = random.next()
  if (kind < 0.4) return { op: "getAt", key: key(), at, stale: random.chance(0.3) }
  if (kind < 0.6) {
    const after = random.chance(0.3) ? `${prefix}${random.int(1, keys)}` : null
    return { op: "listAt", prefix, at: mayBePresent, limit: random.int(1, 12), reverse: random.chance(0.5), after }
  }
  // Many keys take several turns, between which the store may change.
  const length = random.int(1, kind < 0.7 ? 5 : 128)
  if (kind < 0.8) return { op: "getMany", keys: Array.from({ length }, key), at: mayBePresent }
  return kind < 0.95
    ? { op: "entries", prefix, at: mayBePresent, reverse: random.chance(0.5), pauseMs: random.int(0, 5) }
    : { op: "compact", at }
}

const shown = (entry: Entry): ShownEntry => ({ value: textOf(entry.value), modRevision: entry.modRevision })

const named = (entry: Entry) => [entry.key, shown(entry)] as const

type Answer = { readonly _tag: "Read"; readonly revision: number; readonly entry: ShownEntry } | PastOutput

export const requestPast = (
  kv: DistKv["Service"],
  input: PastInput,
  timeout: number
): Effect.Effect<Answer, ServiceError> => {
  switch (input.op) {
    case "getAt": {
      const consistency = input.stale ? "stale" : "linearizable"
      return Effect.map(kv.get(input.key, { timeout, atRevision: input.at, consistency }), (entry): Answer => ({
        _tag: "Read",
        revision: entry.revision,
        entry: shown(entry)
      }))
    }
    case "listAt": {
      const { after, at, limit, prefix, reverse } = input
      return Effect.map(
        kv.list({
          prefix,
          limit,
          reverse,
          after: after ?? undefined,
          count: true,
          timeout,
          atRevision: at ?? undefined
        }),
        ({ count = -1, entries, more, revision }): Answer => ({
          _tag: "Counted",
          revision,
          entries: entries.map(named),
          count,
          more
        })
      )
    }
    case "getMany":
      return Effect.map(
        kv.getMany(input.keys, { timeout, atRevision: input.at ?? undefined }),
        ({ entries, revision }): Answer => ({
          _tag: "Many",
          revision,
          entries: entries.map((entry) => entry === null ? null : shown(entry))
        })
      )
    case "entries": {
      const { prefix, reverse } = input
      // A slow reader: the store changes between two entries.
      const slowly = (entry: Entry) => Effect.as(Effect.sleep(input.pauseMs), named(entry))
      return Effect.scoped(
        Effect.flatMap(
          copyRange(kv, { prefix, reverse, timeout, atRevision: input.at ?? undefined }),
          ({ entries, revision }) =>
            Effect.map(Stream.runCollect(Stream.mapEffect(entries, slowly)), (all): Answer => ({
              _tag: "Streamed",
              revision,
              entries: all
            }))
        )
      )
    }
    case "compact":
      return Effect.map(kv.compact(input.at, { timeout }), ({ compactRevision }): Answer => ({
        _tag: "Compacted",
        revision: compactRevision
      }))
  }
}

export const pastText = (input: PastInput): string => {
  const at = input.at === null ? "" : ` at ${input.at}`
  switch (input.op) {
    case "getAt":
      return `${input.stale ? "stale " : ""}get ${input.key}${at}`
    case "listAt":
      return `list ${input.prefix}*${input.reverse ? " in reverse" : ""}${
        input.after === null ? "" : ` after ${input.after}`
      }, ${input.limit} entries and their number${at}`
    case "getMany":
      return `getMany ${input.keys.join(" ")}${at}`
    case "entries":
      return `entries ${input.prefix}*${input.reverse ? " in reverse" : ""}${at}`
    case "compact":
      return `compact ${input.at}`
  }
}
