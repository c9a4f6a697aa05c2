/** Questions about txns. */
import type { List } from "../Questions.ts"
import { askAll, defineList, fill, type Message } from "./Caller.ts"
import { get, guard, nest, put, remove, run } from "./Operations.ts"

const test = (...compare: ReadonlyArray<Message>): Message => ({ compare })

const repeat = (count: number, make: (key: string) => Message): ReadonlyArray<Message> =>
  Array.from({ length: count }, (_, i) => make(`o${i}`))

const txn = defineList("txn", async (caller) => {
  await fill(caller, "a=1", "k1=d", "k2=c", "k3=b", "k4=a")
  await askAll(caller, "Txn", {
    "an absent key has version 0": test(guard("no", "version", "=", 0)),
    "an absent key has create_revision 0": test(guard("no", "create_revision", "=", 0)),
    "an absent key has a mod_revision below 1": test(guard("no", "mod_revision", "<", 1)),
    "the value of an absent key is not unequal": test(guard("no", "value", "!=", "q")),
    "the value of an absent key is not empty": test(guard("no", "value", "=", "")),
    "values compare as bytes": test(guard("k1", "value", ">", "c"), guard("k1", "value", "<", "da")),
    "a key without a lease has lease 0": test(guard("a", "lease", "=", 0)),
    "a negative operand": test(guard("no", "mod_revision", ">", -1)),
    "a guard over a range holds for all entries": test(guard("k1", "version", ">", 0, { range_end: "l" })),
    "an empty range compares as an absent key": test(guard("no", "version", ">", 0, { range_end: "np" })),
    "a range is empty": test(guard("no", "create_revision", "=", 0, { range_end: "np" })),
    "a range is not empty": test(guard("k", "create_revision", "=", 0, { range_end: "l" })),
    "a key is put twice": run(put("d"), put("d")),
    "a key is put and deleted": run(put("d"), remove("d")),
    "a put inside a deleted range": run(remove("d", { range_end: "f" }), put("e")),
    "a duplicate in the branch not taken": { failure: [put("d"), put("d")] },
    "deletes may overlap": run(remove("k1", { prev_kv: true }), remove("k1", { range_end: "k2", prev_kv: true })),
    "the same put in both branches": { success: [put("d", "1")], failure: [put("d", "2")] },
    "reads see the earlier operations": run(get("e"), put("e", "5"), get("e"), remove("k3"), get("k3")),
    "a range with a limit has its count": run(put("k5"), get("k", { range_end: "l", limit: 1 })),
    "a sorted range": run(get("k", { range_end: "l", sort_target: 2, sort_order: 2, limit: 1 })),
    "an old read after a put": run(put("a", "2", { prev_kv: true }), get("a", { revision: 2 })),
    "a nested txn without guards": run(nest(run(put("n1", "1"))), get("n1")),
    "a duplicate across levels": run(put("n4"), nest(run(put("n4")))),
    "the same put in both nested branches": run(nest({ success: [put("n5")], failure: [put("n5")] })),
    "128 operations": { success: repeat(128, get) },
    "129 operations": { success: repeat(129, get) },
    "129 guards": { compare: repeat(129, (key) => guard(key, "version", "=", 0)) },
    "an operation without content": run({}),
    "an unknown lease in the branch taken": run(put("n6", "1", { lease: 77 }), put("n7", "1")),
    "an unknown lease in the other branch": { failure: [put("n6", "1", { lease: 77 })] },
    "a future revision in the other branch": { failure: [get("a", { revision: 9999 })] },
    "ignore_value on an absent key": run(put("n8", "", { ignore_value: true })),
    "an empty key in a guard": test(guard("", "version", "=", 0))
  })
})

const nestedGuards = defineList("nested-guards", async (caller) => {
  await fill(caller, "a=1")
  await askAll(caller, "Txn", {
    "a nested txn with a guard": run(
      nest({ compare: [guard("a", "version", ">", 0)], success: [put("n1", "1")], failure: [put("n2", "1")] }),
      get("n1")
    ),
    "nested guards see the state before the txn": run(
      put("n3", "1"),
      nest({ compare: [guard("n3", "version", "=", 0)], success: [get("n3")] })
    )
  })
})

export const txnLists: ReadonlyArray<List> = [txn, nestedGuards]
