/**
 * One pass over the old part of `done/`. That part also holds all that must stay, such as the steps of runs that sleep,
 * so a pass does not start at its beginning. Each type of entity has two cursors, in `retention/cursor/<hash of type>`:
 *
 * - `fresh` visits each entry once, when it has become old. A run that finishes later gets a new entry.
 * - `again` goes round, a few pages in each pass. It finds the runs that a relative has kept, and the entries that a
 *   slow clock has put behind the first cursor.
 */
import { type Guards, Op } from "@distkv/core"
import { Effect, Option, Schema, Stream } from "effect"
import { textOf } from "../cluster/Failures.ts"
import { sortable } from "../internal/Keys.ts"
import { listDoneTypes } from "../runs/Indexes.ts"
import type { Pass } from "./Parts.ts"
import { isSwept, visit } from "./Visit.ts"

/** The keys of a page, for each cursor. */
const pageSizes = { fresh: 512, again: 128 }
/** The second cursor stops after this many pages without a deletion. */
const idlePages = 2

/** The last keys that were visited, without their folder. Empty at the beginning. */
const decodeCursors = Schema.decodeOption(
  Schema.fromJsonString(Schema.Struct({ fresh: Schema.String, again: Schema.String }))
)

const visitPage = Effect.fnUntraced(function*(pass: Pass, folder: string, cursor: string, limit: number) {
  const { kv, note } = pass.records
  const range = { from: folder, to: folder + sortable(pass.cutoff), after: folder + cursor }
  const { entries, more } = note(yield* kv.list({ ...range, limit, keysOnly: true }))
  const hasDeleted = yield* visit(pass, entries)
  return { hasDeleted, more, last: entries.at(-1)?.key.slice(folder.length) ?? cursor }
})

export interface Sweeper {
  /** They hold while this process is the one that deletes. */
  readonly owned: Guards
  /** The cursors that a full disk has refused, by key. The next pass goes on from them. */
  readonly unsaved: Map<string, string>
}

/** Stops if another process has taken over. */
const sweepType = Effect.fnUntraced(
  function*(pass: Pass, { owned, unsaved }: Sweeper, folder: string, key: string, stored: string) {
    const { kv } = pass.records
    const cursors = { ...Option.getOrElse(decodeCursors(unsaved.get(key) ?? stored), () => ({ fresh: "", again: "" })) }
    unsaved.delete(key)
    const write = (op: Op) => Effect.map(kv.txn({ if: owned, then: [op] }), ({ succeeded }) => succeeded)
    const save = Effect.suspend(() => write(Op.set(key, JSON.stringify(cursors)))).pipe(
      Effect.catchTag(
        "StorageFull",
        () => Effect.as(Effect.sync(() => unsaved.set(key, JSON.stringify(cursors))), true)
      )
    )
    while (true) {
      const { last, more } = yield* visitPage(pass, folder, cursors.fresh, pageSizes.fresh)
      cursors.fresh = last
      if (!more) break
      if (!(yield* save)) return
    }
    for (let idle = 0; idle < idlePages;) {
      const { hasDeleted, last, more } = yield* visitPage(pass, folder, cursors.again, pageSizes.again)
      // Nothing old is left, so no cursor is needed.
      if (last === "") return yield* stored === "" ? Effect.void : Effect.asVoid(write(Op.delete(key)))
      cursors.again = more ? last : ""
      if (!more) break
      if (!hasDeleted) idle++
      else if (!(yield* save)) return
    }
    if (JSON.stringify(cursors) !== stored) yield* save
  }
)

export const sweep = Effect.fnUntraced(function*(pass: Pass, sweeper: Sweeper) {
  const { keys, kv } = pass.records
  const entries = yield* Stream.runCollect(kv.entries({ prefix: keys.cursors }))
  const stored = new Map<string, string>(entries.map((entry) => [entry.key, textOf(entry)]))
  yield* Stream.runForEach(listDoneTypes(pass.records), ({ entityType, folder }) => {
    if (entityType !== null && !isSwept(entityType)) return Effect.void
    const key = keys.cursors + folder.slice(keys.dones.length, -1)
    const cursors = stored.get(key) ?? ""
    stored.delete(key)
    return sweepType(pass, sweeper, folder, key, cursors)
  })
  // These types have no requests left.
  for (const key of stored.keys()) yield* kv.txn({ if: sweeper.owned, then: [Op.delete(key)] })
})
