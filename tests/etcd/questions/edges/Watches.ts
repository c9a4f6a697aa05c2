/** Questions about watches and compaction. */
import type { List } from "../Questions.ts"
import { askAll, defineList, fill, type Message } from "./Caller.ts"
import { get, put, run } from "./Operations.ts"

const create = (request: Message): Message => ({ create_request: request })

const [noPuts, noDeletes] = [0, 1]

const watch = defineList("watch", async (caller) => {
  const range = { key: "w", range_end: "x" }
  const stream = caller.open("Watch")
  await stream.ask("create", 1, create({ key: "w1" }))
  await fill(caller, "w1=1")
  await stream.ask("a put", 1)
  await caller.prepare("Txn", run(put("w2", "2"), put("w1", "2")))
  await stream.ask("only the watched key of a txn", 1)
  await stream.ask("from revision 1", 4, create({ ...range, start_revision: 1, prev_kv: true }))
  await stream.ask("a chosen id, without puts", 1, create({ ...range, watch_id: 77, filters: [noPuts] }))
  await stream.ask("the same id again", 1, create({ key: "w", watch_id: 77 }))
  await stream.ask("without deletes", 1, create({ ...range, watch_id: 78, filters: [noDeletes] }))
  await caller.prepare("DeleteRange", { key: "w1", range_end: "w3" })
  await stream.ask("a delete of two keys", 5)
  await stream.ask("progress on demand", 1, { progress_request: {} })
  await fill(caller, "other=1")
  await stream.ask("progress after a change of another key", 1, { progress_request: {} })
  await stream.ask("cancel", 1, { cancel_request: { watch_id: 77 } })
  await stream.ask("cancel of an unknown watch", 0, { cancel_request: { watch_id: 4711 } })
  await stream.ask("an empty request", 0, {})
  await stream.ask("from a future revision", 1, create({ ...range, start_revision: 7 }))
  await stream.ask("an inverted range", 1, create({ key: "z", range_end: "a" }))
  await stream.ask("an empty key up to the end", 1, create({ range_end: "\0", watch_id: 90 }))
  await caller.prepare("LeaseGrant", { ID: 1005, TTL: 600 })
  await caller.prepare("Put", { key: "w9", value: "1", lease: 1005 })
  await stream.ask("a put with a lease", 3)
  await fill(caller, "w9=2")
  await stream.ask("the future revision has come", 4)
  stream.end()
  await stream.ask("the client ends its requests", 0)
  await fill(caller, "last=1")
  await stream.ask("events still arrive", 1)
})

const compaction = defineList("compaction", async (caller) => {
  await fill(caller, "a=1", "a=2", "b=1", "a=3")
  const now = 5
  const stream = caller.open("Watch")
  await stream.ask("a watch from before", 1, create({ key: "a", watch_id: 90 }))
  await askAll(caller, "Compact", {
    "at the present revision": { revision: now, physical: true },
    "again": { revision: now },
    "at an earlier one": { revision: 3 },
    "at a future one": { revision: now + 100 },
    "at 0": { revision: 0 }
  })
  await askAll(caller, "Range", {
    "a read at the compacted revision": { key: "a", revision: now },
    "a read before it": { key: "a", revision: now - 1 }
  })
  await caller.ask("a txn with a read before it", "Txn", run(get("a", { revision: now - 1 })))
  await caller.ask("a write with a read before it", "Txn", run(put("c"), get("a", { revision: now - 1 })))
  await stream.ask("a watch from before it", 2, create({ key: "a", start_revision: now - 1, watch_id: 91 }))
  await stream.ask("a watch from it", 2, create({ key: "a", start_revision: now, prev_kv: true, watch_id: 92 }))
  await fill(caller, "a=4")
  await stream.ask("the next put", 2)
  await stream.ask(
    "a previous entry from the compacted revision",
    2,
    create({ key: "a", start_revision: now + 1, prev_kv: true, watch_id: 93 })
  )
})

export const watchLists: ReadonlyArray<List> = [watch, compaction]
