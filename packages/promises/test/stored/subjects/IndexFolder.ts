/**
 * A user's keys below `.distkv/index/`. They were ordinary keys below level 5, so each kind of write to them must still
 * take effect when such a log is replayed.
 */
import { Op } from "@distkv/core"
import { Effect } from "effect"
import assert from "node:assert/strict"
import { listNames, type Part, type Subject } from "../Subject.ts"

const findPrefix = (part: Part): string => `.distkv/index/mine/${part}/`

export const subject: Subject = {
  write: ({ kv, run }, part) =>
    run(Effect.gen(function*() {
      const at = (name: string): string => findPrefix(part) + name
      yield* kv.set(at("set"), "1")
      yield* kv.setMany(["batch", "deleted", "range/1", "txn-range/1"].map((name) => [at(name), "1"]))
      yield* kv.delete(at("deleted"))
      yield* kv.deleteRange({ prefix: at("range/") })
      yield* kv.txn({ then: [Op.set(at("txn"), "1"), Op.deleteRange({ prefix: at("txn-range/") })] })
    })),

  check: async (site, part) => {
    assert.deepEqual(await listNames(site, findPrefix(part)), ["batch", "set", "txn"])
  }
}
