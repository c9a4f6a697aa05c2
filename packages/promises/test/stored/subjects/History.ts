/** Earlier revisions of a key that is deleted and created again. They can be read from 0.2.0 on. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { readText, type Subject, toText } from "../Subject.ts"

const values = ["first", "second ".repeat(500), null, "reborn"]

export const subject: Subject = {
  write: ({ has, kv, run }, part) =>
    run(Effect.gen(function*() {
      if (part === "state") {
        const { revision } = yield* kv.set("history/cut", "")
        if (has("0.2.0")) yield* kv.compact(revision)
      }
      const key = `history/${part}/key`
      const results = yield* Effect.forEach(values, (value) =>
        Effect.gen(function*() {
          return (yield* value === null ? kv.delete(key) : kv.set(key, value)).revision
        }))
      yield* kv.set(`history/${part}/revisions`, JSON.stringify(results))
    })),

  check: async (site, part) => {
    const { has, isRestored, kv, run } = site
    const readAt = (atRevision: number): Promise<string> =>
      run(Effect.match(kv.get(`history/${part}/key`, { atRevision }), {
        onSuccess: ({ value }) => toText(value),
        onFailure: ({ _tag }) => _tag
      }))
    const revisions: Array<number> = JSON.parse(await readText(site, `history/${part}/revisions`))
    assert.deepEqual(
      await Promise.all(revisions.map(readAt)),
      values.map((value) => isRestored || !has("0.2.0") ? "Compacted" : value ?? "KeyNotFound")
    )
    assert.equal(await readAt((await run(kv.get("history/cut"))).modRevision - 1 || 1), "Compacted")
  }
}
