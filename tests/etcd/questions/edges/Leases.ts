/** Questions about leases. */
import type { List } from "../Questions.ts"
import { askAll, defineList, type Message } from "./Caller.ts"

const leases = defineList("leases", async (caller) => {
  await askAll(caller, "LeaseGrant", {
    "grant with an id": { ID: 1000, TTL: 60 },
    "the same id again": { ID: 1000, TTL: 60 },
    "a second lease": { ID: 1001, TTL: 100 },
    "a ttl that is too large": { ID: 1003, TTL: 9_000_000_001 }
  })
  await askAll(caller, "Put", {
    "put with a lease": { key: "l1", value: "1", lease: 1000 },
    "a second key": { key: "l2", value: "1", lease: 1000 },
    "a third key": { key: "l0", value: "1", lease: 1000 }
  })
  await caller.ask("time to live, with keys", "LeaseTimeToLive", { ID: 1000, keys: true }, (reply) => ({
    ...reply,
    TTL: Number(reply["TTL"]) > 40 && Number(reply["TTL"]) <= 60 ? "nearly all" : reply["TTL"],
    keys: ((reply["keys"] ?? []) as ReadonlyArray<Buffer>).toSorted((a, b) => a.compare(b))
  }))
  await askAll(caller, "Put", {
    "a put without a lease detaches": { key: "l0", value: "2" },
    "ignore_lease keeps the lease": { key: "l1", value: "2", ignore_lease: true }
  })
  await caller.ask("the entries afterwards", "Range", { key: "l", range_end: "m" })
  await caller.ask("time to live of an unknown lease", "LeaseTimeToLive", { ID: 4242 })
  await caller.ask("the list of leases", "LeaseLeases", {}, (reply) => ({
    ...reply,
    leases: ((reply["leases"] ?? []) as ReadonlyArray<Message>).map(({ ID }) => String(ID)).sort()
  }))
  const keeper = caller.open("LeaseKeepAlive")
  await keeper.ask("keep-alive", 1, { ID: 1001 })
  await keeper.ask("keep-alive of an unknown lease", 1, { ID: 4242 })
  await keeper.ask("keep-alive of lease 0", 1, {})
  keeper.end()
  await keeper.ask("the client ends its keep-alives", 1)
  const watch = caller.open("Watch")
  await watch.ask("a watch before the revoke", 1, { create_request: { key: "l", range_end: "m", prev_kv: true } })
  await caller.ask("revoke", "LeaseRevoke", { ID: 1000 })
  await watch.ask("it deletes all keys in one revision", 2)
  await askAll(caller, "LeaseRevoke", { "revoke again": { ID: 1000 }, "revoke without keys": { ID: 1001 } })
})

const expiry = defineList("expiry", async (caller) => {
  await askAll(caller, "LeaseGrant", {
    "ttl 0 is raised to the least": { ID: 1001, TTL: 0 },
    "a negative ttl": { ID: 1002, TTL: -5 }
  })
  await caller.ask("id 0 draws one", "LeaseGrant", { TTL: 60 }, (reply) => ({ ...reply, ID: Number(reply["ID"]) > 0 }))
  const watch = caller.open("Watch")
  await watch.ask("a watch of a key", 1, { create_request: { key: "le", prev_kv: true } })
  await caller.prepare("LeaseGrant", { ID: 1010, TTL: 3 })
  await caller.ask("put with a lease that lapses", "Put", { key: "le", value: "1", lease: 1010 })
  await watch.ask("it ends as a delete", 2)
  await caller.ask("time to live of the lapsed lease", "LeaseTimeToLive", { ID: 1010, keys: true })
})

export const leaseLists: ReadonlyArray<List> = [leases, expiry]
