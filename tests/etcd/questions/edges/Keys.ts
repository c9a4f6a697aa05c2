/** Questions about revisions, puts, ranges and limits. */
import type { List } from "../Questions.ts"
import { askAll, defineList, fill } from "./Caller.ts"
import { get, put, remove, run } from "./Operations.ts"

const revisions = defineList("revisions", async (caller) => {
  await askAll(caller, "Range", { "get in an empty store": { key: "a" }, "get with an empty key": { key: "" } })
  await askAll(caller, "Put", {
    "the first put": { key: "a", value: "1" },
    "the same value again": { key: "a", value: "1", prev_kv: true },
    "put with an empty key": { key: "" }
  })
  await askAll(caller, "DeleteRange", {
    "a delete of nothing keeps the revision": { key: "none", prev_kv: true },
    "delete with an empty key": { key: "" },
    "delete of an inverted range": { key: "z", range_end: "a" }
  })
  await askAll(caller, "Txn", {
    "a txn that writes nothing": run(get("a")),
    "an empty txn": run(),
    "a txn that only deletes nothing": run(remove("none")),
    "a txn with a delete of nothing and a put": run(remove("none"), put("b", "2"))
  })
  await caller.ask("the previous entry of an absent key", "Put", { key: "c", value: "3", prev_kv: true })
  await caller.ask("delete with the previous entry", "DeleteRange", { key: "c", prev_kv: true })
  await caller.ask("put of a deleted key", "Put", { key: "c", value: "4" })
  await askAll(caller, "Range", {
    "its version begins again": { key: "c" },
    "an old read has the present revision in its header": { key: "a", revision: 2 },
    "a key before it was deleted": { key: "c", revision: 5 },
    "a key while it was deleted": { key: "c", revision: 6 },
    "the empty store at revision 1": { key: "a", range_end: "\0", revision: 1 },
    "an old range with a limit": { key: "a", range_end: "\0", revision: 5, limit: 1 },
    "a future revision": { key: "a", revision: 9999 },
    "a negative revision reads the present": { key: "a", revision: -1 }
  })
  await caller.ask("a future revision in a txn", "Txn", run(get("a", { revision: 9999 }), put("zz", "1")))
  await caller.ask("that txn changed nothing", "Range", { key: "zz" })
  await caller.ask("delete of all keys", "DeleteRange", { key: "\0", range_end: "\0", prev_kv: true })
})

const puts = defineList("puts", async (caller) => {
  await fill(caller, "a=1")
  await askAll(caller, "Put", {
    "ignore_value on an absent key": { key: "x", ignore_value: true },
    "ignore_value with a value": { key: "a", value: "v", ignore_value: true },
    "ignore_lease on an absent key": { key: "x", value: "1", ignore_lease: true },
    "ignore_lease with a lease": { key: "a", value: "1", ignore_lease: true, lease: 5 },
    "an unknown lease": { key: "a", value: "1", lease: 987654 },
    "an unknown lease with a negative id": { key: "a", value: "1", lease: -7 },
    "an unknown lease with the largest id": { key: "a", value: "1", lease: "9223372036854775807" },
    "ignore_value counts as a change": { key: "a", ignore_value: true, prev_kv: true },
    "an empty value": { key: "b" },
    "a key with a zero byte, and a binary value": { key: "c\0d", value: Buffer.from([0, 0xff, 0xc3]) }
  })
  await caller.ask("the entries afterwards", "Range", { key: "a", range_end: "z" })
})

const [version, create, mod, value] = [1, 2, 3, 4]
const [ascend, descend] = [1, 2]

const ranges = defineList("ranges", async (caller) => {
  await fill(caller, "a=1", "k1=d", "k2=c", "k3=b", "k4=a", "k2=cc", "u¿=1", "u¿x=2", "uÀ=3", "u\uffff=4", "u😀=5")
  const range = { key: "k1", range_end: "l" }
  const keys = { ...range, keys_only: true }
  await askAll(caller, "Range", {
    "the end is excluded": { key: "k1", range_end: "k3" },
    "an end before the key": { key: "k3", range_end: "k1" },
    "an end equal to the key": { key: "k3", range_end: "k3" },
    "from a key on": { key: "k3", range_end: "\0", keys_only: true },
    "all keys, counted": { key: "\0", range_end: "\0", count_only: true },
    "one key, counted": { key: "a", count_only: true },
    "a limit does not lower the count": { ...keys, limit: 2 },
    "a limit equal to the count": { ...keys, limit: 4 },
    "count_only with a limit": { ...range, limit: 2, count_only: true },
    "a negative limit": { ...keys, limit: -1 },
    "the largest limit": { ...keys, limit: "9223372036854775807" },
    "a serializable read": { ...keys, serializable: true },
    "sorted by value": { ...range, sort_target: value },
    "sorted by value, keys only": { ...keys, sort_target: value, sort_order: descend },
    "the last change": { ...range, sort_target: mod, sort_order: descend, limit: 1 },
    "the first creation": { ...range, sort_target: create, sort_order: ascend, limit: 1 },
    "the highest version": { ...range, sort_target: version, sort_order: descend, limit: 1 },
    "keys in descending order": { ...keys, sort_order: descend, limit: 2 },
    "min_mod_revision does not lower the count": { ...keys, min_mod_revision: 6 },
    "max_mod_revision with a limit": { ...keys, max_mod_revision: 5, limit: 1 },
    "min_create_revision with a limit that is not reached": { ...keys, min_create_revision: 6, limit: 1 },
    "max_create_revision": { ...keys, max_create_revision: 4 },
    "an unknown sort order": { ...keys, sort_order: 9, limit: 1 },
    "the page after a key": { key: "k2\0", range_end: "l", keys_only: true, limit: 1 },
    "a prefix whose end is not UTF-8": { key: "u¿", range_end: Buffer.from([0x75, 0xc2, 0xc0]), keys_only: true },
    "an end of 0xff": { key: "u", range_end: Buffer.from([0xff]), keys_only: true },
    "a start that is not UTF-8": { key: Buffer.from([0x75, 0xc3]), range_end: "v", keys_only: true }
  })
})

const limits = defineList("limits", async (caller) => {
  await askAll(caller, "Put", {
    "a value of 1 MiB": { key: "big", value: Buffer.alloc(1024 * 1024, 97) },
    "a request just below 1.5 MiB": { key: "big", value: Buffer.alloc(1535 * 1024, 97), prev_kv: true },
    "a request just above 1.5 MiB": { key: "big", value: Buffer.alloc(1537 * 1024, 97) },
    "a key of 1,024 bytes": { key: "K".repeat(1024), value: "1" }
  })
  await caller.ask("the largest lease id", "LeaseGrant", { ID: "9223372036854775807", TTL: 60 })
  await askAll(caller, "Put", {
    "a key of 10,000 bytes": { key: "K".repeat(10_000), value: "1" },
    "a key that is not UTF-8": { key: Buffer.from([0xff, 0xfe, 1]), value: "1" }
  })
})

export const keyLists: ReadonlyArray<List> = [revisions, puts, ranges, limits]
