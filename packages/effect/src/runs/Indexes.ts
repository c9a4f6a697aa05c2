/** Walks the indexes of requests. Keys and records of other forms are passed over. */
import type { Entry, ListOptions } from "@distkv/core"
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

/** The folders directly below a prefix, with their first keys. It takes one read for each, whatever they hold. */
export const listFolders = (
  { kv, note }: Pick<Records, "kv" | "note">,
  prefix: string,
  limit: number,
  start = prefix
) =>
  Stream.paginate(
    { from: start },
    Effect.fnUntraced(function*(position: ListOptions) {
      const range = { from: prefix, to: `${prefix}\u{10ffff}`, ...position }
      const { entries, revision } = note(yield* kv.list({ ...range, limit, keysOnly: true }))
      const first = entries[0]?.key
      if (first === undefined) return [[], Option.none<ListOptions>()] as const
      // Only the first read needs a quorum.
      const recent = { consistency: "stale", minRevision: revision } as const
      const end = first.indexOf("/", prefix.length)
      if (end < 0) return [[], Option.some<ListOptions>({ ...recent, after: first })] as const
      const folder = first.slice(0, end + 1)
      const found = { folder, entries: entries.filter(({ key }) => key.startsWith(folder)) }
      return [[found], Option.some<ListOptions>({ ...recent, from: skipFolder(folder) })] as const
    })
  )

/** The first key after all keys of a folder. */
export const skipFolder = (folder: string): string => `${folder.slice(0, -1)}0`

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
