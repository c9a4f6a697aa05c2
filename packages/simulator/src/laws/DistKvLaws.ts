/**
 * The laws of the `DistKv` service for every Layer that provides it: a node in memory, a node with SSH and disk, or an
 * HTTP client. Errors and limits are in `DistKvRefusals.ts`.
 */
import { SnapshotReader } from "@distkv/core"
import { Effect, Fiber, Schema, Stream } from "effect"
import { distKvCollectionLaws } from "./DistKvCollectionLaws.ts"
import { distKvCornerLaws } from "./DistKvCornerLaws.ts"
import { distKvElectionLaws } from "./DistKvElectionLaws.ts"
import { type DistKvLaw, law, text } from "./DistKvLaw.ts"
import { distKvLeaseLaws, distKvLeaseSessionLaws } from "./DistKvLeaseLaws.ts"
import { distKvLiveLaws } from "./DistKvLiveLaws.ts"
import { distKvLockLaws } from "./DistKvLockLaws.ts"
import { distKvModifyLaws } from "./DistKvModifyLaws.ts"
import { distKvPastLaws } from "./DistKvPastLaws.ts"
import { refusalLaws } from "./DistKvRefusals.ts"
import { distKvTxnLaws } from "./DistKvTxnLaws.ts"
import { distKvTxnLeaseLaws } from "./DistKvTxnLeaseLaws.ts"
import { distKvWatchLaws } from "./DistKvWatchLaws.ts"
import { expectEqual } from "./StoreLaw.ts"

const entryLaws: ReadonlyArray<DistKvLaw> = [
  law("an entry has its revisions, and its version counts the changes", (kv, start) =>
    Effect.gen(function*() {
      yield* expectEqual("the first set", yield* kv.set("a", "1"), { revision: start + 1, created: true })
      yield* kv.set("b", "x")
      yield* expectEqual("the second", yield* kv.set("a", "1"), { revision: start + 3, created: false })
      const { consistency, createRevision, key, leaseId, modRevision, revision, value, version } = yield* kv.get("a")
      yield* expectEqual(
        "the entry",
        { key, value: text(value), createRevision, modRevision, version, leaseId, revision, consistency },
        {
          key: "a",
          value: "1",
          createRevision: start + 1,
          modRevision: start + 3,
          version: 2,
          leaseId: null,
          revision: start + 3,
          consistency: "linearizable"
        }
      )
    })),
  law("a re-created entry starts at version 1 again", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      yield* expectEqual("the delete", yield* kv.delete("a"), { revision: start + 2, deleted: true })
      yield* expectEqual("a second one", yield* kv.delete("a"), { revision: start + 2, deleted: false })
      yield* kv.set("a", "2")
      const { createRevision, version } = yield* kv.get("a")
      yield* expectEqual("the entry", { createRevision, version }, { createRevision: start + 3, version: 1 })
    })),
  law("the previous entry is returned only on request", (kv) =>
    Effect.gen(function*() {
      yield* expectEqual("before the first", (yield* kv.set("a", "1", { previous: true })).previous, null)
      const { previous } = yield* kv.set("a", "2", { previous: true })
      yield* expectEqual("before the second", previous === null ? null : text(previous?.value ?? new Uint8Array()), "1")
      yield* expectEqual("unasked", "previous" in (yield* kv.set("a", "3")), false)
    })),
  law("a value is returned unchanged, as a copy that the caller may modify", (kv) =>
    Effect.gen(function*() {
      const value = Uint8Array.from({ length: 256 }, (_, i) => i)
      yield* kv.set("a", value)
      value[0] = 9
      const first = yield* kv.get("a")
      yield* expectEqual("all 256 bytes", first.value, Uint8Array.from({ length: 256 }, (_, i) => i))
      first.value[1] = 9
      yield* expectEqual("after a change of the copy", (yield* kv.get("a")).value[1], 1)
    })),
  law("keys may contain any characters", (kv) =>
    Effect.gen(function*() {
      const keys = [".", "..", "a/../b", "a//b", "/", "a+b", "a b", "a%20b", "a?b#c", "ä", "\u0000", "😀", "a;b", "a/"]
      for (const key of keys) yield* kv.set(key, `of ${key}`)
      for (const key of keys) yield* expectEqual(key, text((yield* kv.get(key)).value), `of ${key}`)
      for (const key of keys) yield* expectEqual(key, (yield* kv.delete(key)).deleted, true)
    }))
]

const rangeLaws: ReadonlyArray<DistKvLaw> = [
  law("several keys are set at one revision", (kv, start) =>
    Effect.gen(function*() {
      const entries = [["a", "1"], ["b", new Uint8Array([0xff, 0])]] as const
      yield* expectEqual("the result", yield* kv.setMany(entries), { revision: start + 1 })
      const page = yield* kv.list()
      yield* expectEqual(
        "the entries",
        page.entries.map(({ key, modRevision, value }) => [key, modRevision, value.length]),
        [["a", start + 1, 1], ["b", start + 1, 2]]
      )
    })),
  law("pages are in the order of UTF-8 bytes, in both directions", (kv) =>
    Effect.gen(function*() {
      // U+FF41 sorts before U+1F600 in UTF-8, and after it in UTF-16.
      const keys = ["a", "b", "c", "\uff41", "\u{1f600}"]
      yield* kv.setMany(keys.toReversed().map((key) => [key, key] as const))
      for (const reverse of [false, true]) {
        const seen: Array<string> = []
        for (let more = true; more;) {
          const page = yield* kv.list({ limit: 2, reverse, ...(seen.length > 0 ? { after: seen.at(-1) } : {}) })
          seen.push(...page.entries.map(({ key }) => key))
          more = page.more
        }
        yield* expectEqual(`reverse: ${reverse}`, seen, reverse ? keys.toReversed() : keys)
      }
      const some = yield* kv.list({ from: "b", to: "\uff41", keysOnly: true })
      yield* expectEqual("a part", some.entries.map(({ key, value }) => [key, value.length]), [["b", 0], ["c", 0]])
    })),
  law("a page has at most 4 MiB", (kv) =>
    Effect.gen(function*() {
      const value = new Uint8Array(1024 * 1024)
      for (const key of ["a", "b", "c", "d", "e"]) yield* kv.set(key, value)
      const { entries, more } = yield* kv.list({ limit: 10 })
      yield* expectEqual("the page", [entries.length, more], [3, true])
      yield* expectEqual("keys alone", (yield* kv.list({ keysOnly: true })).entries.length, 5)
    })),
  law("a range delete uses one revision, or none if there is nothing to delete", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany(["a", "b/1", "b/2", "c"].map((key) => [key, ""] as const))
      yield* expectEqual("a prefix", yield* kv.deleteRange({ prefix: "b/" }), { revision: start + 2, deleted: 2 })
      yield* expectEqual("again", yield* kv.deleteRange({ prefix: "b/" }), { revision: start + 2, deleted: 0 })
      const part = yield* kv.deleteRange({ from: "c", to: "d" })
      yield* expectEqual("a part", part, { revision: start + 3, deleted: 1 })
      yield* expectEqual("all", yield* kv.deleteRange({ all: true }), { revision: start + 4, deleted: 1 })
    })),
  law(
    "a range delete with a limit deletes the first entries, and tells whether there are more",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.setMany(["a", "b/1", "b/2", "b/3"].map((key) => [key, ""] as const))
        const step = kv.deleteRange({ prefix: "b/", limit: 2 })
        yield* expectEqual("the first", yield* step, { revision: start + 2, deleted: 2, more: true })
        yield* expectEqual("the rest", (yield* kv.list()).entries.map(({ key }): string => key), ["a", "b/3"])
        yield* expectEqual("the second", yield* step, { revision: start + 3, deleted: 1, more: false })
        yield* expectEqual("the third", yield* step, { revision: start + 3, deleted: 0, more: false })
      })
  )
]

const sessionLaws: ReadonlyArray<DistKvLaw> = [
  law("a write in a session takes effect once, and its outcome is remembered", (kv, start) =>
    Effect.gen(function*() {
      const { session } = yield* kv.openSession()
      const write = kv.set("a", "1", { idempotencyKey: { session, sequence: 1 } })
      yield* expectEqual("the first time", yield* write, { revision: start + 1, created: true })
      yield* kv.set("a", "2")
      yield* expectEqual("the second time", yield* write, { revision: start + 1, created: true })
      yield* expectEqual("the value", text((yield* kv.get("a")).value), "2")
      const { _tag } = yield* kv.outcome(session, 1)
      yield* expectEqual("its outcome", _tag, "Applied")
      yield* expectEqual("of one never sent", (yield* kv.outcome(session, 2))._tag, "NotApplied")
    }))
]

const waitingLaws: ReadonlyArray<DistKvLaw> = [
  law(
    "a read waits for the requested revision, but not beyond its deadline",
    (kv, start) =>
      Effect.gen(function*() {
        yield* kv.set("a", "1")
        const minRevision = start + 2
        const early = yield* Effect.flip(kv.get("a", { consistency: "stale", minRevision, timeout: "100 millis" }))
        yield* expectEqual("too early", early._tag, "DeadlineExceeded")
        const waiting = yield* Effect.forkChild(kv.get("a", { consistency: "stale", minRevision }))
        yield* kv.set("a", "2")
        const { consistency, value } = yield* Fiber.join(waiting)
        yield* expectEqual("in time", [text(value), consistency], ["2", "stale"])
        const leased = yield* kv.get("a", { consistency: "lease" })
        yield* expectEqual("without leases", leased.consistency, "linearizable")
      })
  )
]

const Numbers = Schema.Struct({ reads: Schema.Number, logCommits: Schema.Number, keys: Schema.Number })

/** These expect a cluster of one. */
export const singleNodeLaws: ReadonlyArray<DistKvLaw> = [
  law("the status shows the node, its members and its readiness", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.set("a", "1")
      const { leader, members, nodeId, publicKey, ready, refused, revision, role } = yield* kv.status
      yield* expectEqual(
        "the status",
        { role, leader, revision, refused, members: members.map(({ id }) => id), ready: Object.values(ready) },
        {
          role: "leader",
          leader: nodeId,
          revision: start + 1,
          refused: null,
          members: [nodeId],
          ready: Object.values(ready).map(() => true)
        }
      )
      yield* expectEqual("its key as a member", members[0]?.publicKey, publicKey)
      yield* expectEqual("the list of members", yield* kv.members.list, members)
    }))
]

const clusterLaws: ReadonlyArray<DistKvLaw> = [
  law("the metrics are increasing numbers", (kv) =>
    Effect.gen(function*() {
      const before = yield* Schema.decodeUnknownEffect(Numbers)(yield* kv.metrics)
      yield* kv.set("a", "1")
      yield* kv.get("a")
      const after = yield* Schema.decodeUnknownEffect(Numbers)(yield* kv.metrics)
      yield* expectEqual("reads", after.reads > before.reads, true)
      yield* expectEqual("log commits", after.logCommits > before.logCommits, true)
      yield* expectEqual("keys", after.keys, 1)
    })),
  law("a snapshot contains all acknowledged writes", (kv, start) =>
    Effect.gen(function*() {
      yield* kv.setMany([["a", "1"], ["b", "2"]])
      const keys: Array<string> = []
      const reader = new SnapshotReader({
        header: () => {},
        row: (row) => {
          if (row._tag === "Entry") keys.push(row.entry.key)
        }
      })
      yield* Stream.runForEach(kv.snapshot(), (bytes) => Effect.sync(() => reader.push(bytes)))
      yield* expectEqual("its revision", reader.end().header.revision, start + 1)
      yield* expectEqual("its keys", keys, ["a", "b"])
    }))
]

/** All laws, including those of refused calls. */
export const distKvLaws: ReadonlyArray<DistKvLaw> = [
  ...entryLaws,
  ...rangeLaws,
  ...sessionLaws,
  ...waitingLaws,
  ...singleNodeLaws,
  ...clusterLaws,
  ...distKvModifyLaws,
  ...distKvLeaseLaws,
  ...distKvLeaseSessionLaws,
  ...distKvLockLaws,
  ...distKvElectionLaws,
  ...distKvLiveLaws,
  ...distKvCollectionLaws,
  ...distKvPastLaws,
  ...distKvTxnLaws,
  ...distKvTxnLeaseLaws,
  ...distKvWatchLaws,
  ...distKvCornerLaws,
  ...refusalLaws
]
