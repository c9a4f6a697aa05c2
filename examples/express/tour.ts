import { DistKvError, Guard, Op, open } from "distkv/promises"
import { z } from "zod"

await using kv = await open({ dataDir: "./data" })

await kv.set("greeting", "hello", { ttl: "30s" })
const entry = await kv.get("greeting") // null if absent
console.log(entry?.text()) // or entry.json(), or the bytes in entry.value

await kv.txn({ if: [Guard.absent("flags/new")], then: [Op.set("flags/new", "on")] })

for await (const message of kv.watch({ prefix: "flags/" }, { initial: true })) {
  if (message.type === "Present") console.log(message.entries.map(({ key }) => key))
  if (message.type === "Started") break // from here on, "Changes" would follow
}

const users = kv.collection("users/", z.object({ name: z.string(), visits: z.int() }))
await users.set("ann", { name: "Ann", visits: 0 })
await users.update("ann", (user) => ({ ...user, visits: user.visits + 1 })) // atomic
const ann = await users.live("ann") // a copy in memory, kept current
console.log(ann.get()?.visits)

await kv.withLock("invoices", async ({ guard, signal }) => {
  await kv.txn({ if: [guard], then: [Op.set("invoices/sent", "yes")] }, { signal })
})

try {
  await kv.set("greeting", "hi", { ifRevision: 0 })
} catch (error) {
  if (!(error instanceof DistKvError && error.code === "CompareFailed")) throw error
  console.log(error.applied, error.current?.text())
}
