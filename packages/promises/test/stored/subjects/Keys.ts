/** Plain keys, with each kind of write that the first release has, and values on both sides of 1 KiB. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import type { Part, Subject } from "../Subject.ts"

const large = (word: string): string => `${word} `.repeat(1000)

const listValues = (part: Part): ReadonlyArray<readonly [string, Uint8Array | string]> => [
  ["bytes", Uint8Array.of(0, 255)],
  ["empty", ""],
  ["grown", large("grown")],
  ["große", large(part)],
  ["guarded", "second"],
  ["huge", large(part).repeat(40)],
  ["shrunk", "small"]
]

export const subject: Subject = {
  write: ({ kv, run }, part) =>
    run(Effect.gen(function*() {
      const at = (name: string): string => `keys/${part}/${name}`
      const earlier = ["gone", "grown", "range/1", "range/2"].map((name) => [at(name), "first"] as const)
      yield* kv.setMany([...earlier, [at("shrunk"), large("first")], [at("große"), large("first")]])
      const { revision } = yield* kv.set(at("guarded"), "first", { ifRevision: 0 })
      for (const [name, value] of listValues(part)) {
        yield* kv.set(at(name), value, name === "guarded" ? { ifRevision: revision } : { previous: true })
      }
      yield* Effect.flip(kv.set(at("guarded"), "refused", { ifRevision: revision }))
      yield* kv.delete(at("gone"))
      yield* kv.deleteRange({ prefix: at("range/") })
      // The log replaces and deletes large values of the checkpoint.
      yield* kv.set("keys/replaced", large(part))
      yield* part === "state" ? kv.set("keys/deleted", large(part)) : kv.delete("keys/deleted")
    })),

  check: ({ kv, run }, part) =>
    run(Effect.gen(function*() {
      const prefix = `keys/${part}/`
      const { entries } = yield* kv.list({ prefix })
      assert.deepEqual(
        entries.map(({ key, value }) => [key, Buffer.from(value)]),
        listValues(part).map(([name, value]) => [prefix + name, Buffer.from(value)])
      )
      const { modRevision, value, version } = yield* kv.get(`${prefix}große`)
      const { previous } = yield* kv.set(`${prefix}große`, large("new"), { ifRevision: modRevision, previous: true })
      assert.deepEqual([Buffer.from(previous!.value), version], [Buffer.from(value), 2])
      assert.equal(Buffer.from((yield* kv.get("keys/replaced")).value).toString(), large("log"))
      assert.equal((yield* Effect.flip(kv.get("keys/deleted")))._tag, "KeyNotFound")
    }))
}
