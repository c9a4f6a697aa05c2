/** Walks the indexes of requests. Keys and records of other forms are passed over. */
import type { Entry, ListOptions } from "@distkv/core"
import { listFolders } from "@distkv/jobs/internal"
import { Effect, Option, Predicate, Stream } from "effect"
import type { Decode } from "../cluster/Failures.ts"
import { idOf } from "../cluster/Layout.ts"
import { decodeState, type Freshness, type Records } from "../cluster/Records.ts"
import { isHash } from "../internal/Keys.ts"

/** Treats an unreadable entry as absent. */
export const orNull = <A>(decode: Decode<A>): (entry: Entry) => Effect.Effect<A | null> => (entry) =>
  Effect.orElseSucceed(decode(entry), () => null)

/** Like `records.read`, but a record that is unreadable is null. */
export const readOrNull = Effect.fnUntraced(function*<A>(
  { get }: Records,
  wanted: ReadonlyArray<string>,
  freshness: Freshness,
  decode: Decode<A>
) {
  const { entries, revision } = yield* get(wanted, freshness)
  const values = yield* Effect.forEach(
    entries,
    (entry) => entry === null ? Effect.succeed(null) : orNull(decode)(entry)
  )
  return { values, revision }
})

/** True if a key of an index ends with the id of a request. */
export const endsWithId = ({ key }: Entry): boolean => /\/-?\d{1,20}$/.test(key)

/** The pages of a range, each at its own revision. */
export const listPages = ({ kv, note }: Records, range: ListOptions) =>
  Stream.paginate(range.after, (after) =>
    Effect.map(kv.list({ ...range, after }), (page) => [
      [note(page)],
      page.more ? Option.some(page.entries.at(-1)?.key) : Option.none()
    ]))

/** The types of entities that have requests in `done/`. The type is null if its first records are unreadable. */
export const listDoneTypes = (records: Records) =>
  listFolders(records, records.keys.dones, 8).pipe(
    Stream.filter(({ folder }) => isHash(folder.slice(records.keys.dones.length, -1))),
    Stream.mapEffect(Effect.fnUntraced(function*({ entries, folder }) {
      const stateKeys = entries.filter(endsWithId).map(({ key }) => records.keys.state(idOf(key)))
      const { values } = yield* readOrNull(records, stateKeys, "stale", decodeState)
      const state = values.filter(Predicate.isNotNull).find((one) => records.keys.done(one.entityType) === folder)
      return { folder, entityType: state?.entityType ?? null }
    }))
  )
