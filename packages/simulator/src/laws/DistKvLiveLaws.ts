/** The laws of the `DistKv` service for live values and live maps. */
import { type Live, type LiveStatus, Op } from "@distkv/core"
import { Effect, Logger, Option, Schema, Stream } from "effect"
import type { DistKvLaw } from "./DistKvLaw.ts"
import { tagOf } from "./DistKvLeaseLaws.ts"
import { scopedLaw } from "./DistKvLockLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

/** A law that stores bad values on purpose, and so needs no warnings of them. */
export const quietLaw: typeof scopedLaw = (name, body) => {
  const { check } = scopedLaw(name, body)
  return { name, check: (kv) => Effect.provide(check(kv), Logger.layer([])) }
}

/** The first state that includes the write. */
export const after = <State extends LiveStatus, E>(
  live: Live<State>,
  write: Effect.Effect<{ readonly revision: number }, E>
) =>
  Effect.flatMap(
    write,
    ({ revision }) =>
      live.changes.pipe(
        Stream.filter((state) => state.revision >= revision),
        Stream.runHead,
        Effect.map(Option.getOrThrow)
      )
  )

export const distKvLiveLaws: ReadonlyArray<DistKvLaw> = [
  quietLaw("a live value keeps the last value that decodes, and reports a newer one that does not", function*(kv) {
    yield* kv.set("c", '{"limit":1}')
    const live = yield* kv.live("c", Schema.Struct({ limit: Schema.Int }))
    yield* expectEqual("at first", Option.getOrNull(yield* live.get), { limit: 1 })
    for (const bad of ['{"limit":"x"}', "{", "", Uint8Array.of(0xff)]) {
      const { invalid, revision, value } = yield* after(live, kv.set("c", bad))
      yield* expectEqual("kept", Option.getOrNull(value), { limit: 1 })
      yield* expectEqual("reported", Option.getOrNull(invalid)?.revision, revision)
    }
    const later = yield* Effect.flatMap(kv.live("c", Schema.Struct({ limit: Schema.Int })), ({ state }) => state)
    yield* expectEqual("a later start", [Option.getOrNull(later.value), later.invalid._tag], [{ limit: 1 }, "Some"])
    const { invalid, value } = yield* after(live, kv.set("c", '\ufeff{"limit":2}\r\n'))
    yield* expectEqual("corrected", [Option.getOrNull(value), Option.isSome(invalid)], [{ limit: 2 }, false])
    yield* expectEqual("deleted", Option.isNone((yield* after(live, kv.delete("c"))).value), true)
    yield* expectEqual("a bad key", yield* tagOf(kv.live("", Schema.String)), "InvalidRequest")
  }),

  quietLaw("a live map follows a prefix by whole revisions, and ends with its scope", function*(kv) {
    yield* kv.setMany([["s/a", "1"], ["s/b", "x"], ["t", "3"]])
    const open = kv.liveMap("s/", Schema.FiniteFromString, { format: "text" })
    const live = yield* open
    const first = yield* live.state
    const next = yield* after(live, kv.txn({ then: [Op.delete("s/a"), Op.set("s/b", "2"), Op.set("s/c", "3")] }))
    yield* expectEqual("before", [[...first.values], [...first.invalid.keys()]], [[["s/a", 1]], ["s/b"]])
    yield* expectEqual("after", [[...next.values], next.invalid.size], [[["s/b", 2], ["s/c", 3]], 0])
    yield* expectEqual("one key", Option.getOrNull(yield* live.get("s/c")), 3)
    const closed = yield* Stream.runCollect((yield* Effect.scoped(open)).changes)
    yield* expectEqual("closed", closed.map(({ hasLeader }) => hasLeader), [false])
  })
]
