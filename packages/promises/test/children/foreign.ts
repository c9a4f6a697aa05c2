/** Gives each kind of store the values of other realms, and prints `ok`. Argument: a folder for the data. */
import * as assert from "node:assert/strict"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { runInNewContext } from "node:vm"
import { connect, type DistKv, Guard, Op, open } from "../../src/index.ts"

const folder = process.argv[2]!
const logged: Array<string> = []
const logging = { logLevel: "warn", log: ({ message }: { message: string }) => void logged.push(message) } as const
const values: ReadonlyArray<Uint8Array | string> = ["hi", Buffer.from("hi"), runInNewContext("Uint8Array.of(104, 105)")]

const anything = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const

const use = async (kv: DistKv): Promise<void> => {
  for (const value of values) {
    await kv.set("set", value)
    await kv.txn({ if: [Guard.value("set", "=", value)], then: [Op.set("txn", value)] })
    await kv.modify("modify", () => [null, { value }])
    await kv.collection("bytes/", anything, { format: "bytes" }).set(
      "a",
      typeof value === "string" ? Buffer.from(value) : value
    )
    for (const key of ["set", "txn", "modify", "bytes/a"]) {
      assert.equal((await kv.get(key))?.text(), "hi", key)
      await kv.delete(key)
    }
  }
  const leading = Promise.withResolvers<void>()
  const led = kv.whileLeader("a", ({ signal }) => {
    leading.resolve()
    return sleep(3_600_000, null, { signal })
  })
  await leading.promise
  await kv.close()
  await led
}

const options = { ...logging, dataDir: join(folder, "new") }
const node = await open({ ...options, http: { port: 0 }, etcd: true })
await assert.rejects(open(options), { code: "AlreadyOpened" })
await node.set("k", "v")
const range = await fetch(`${node.url}/v3/kv/range`, { method: "POST", body: JSON.stringify({ key: btoa("k") }) })
assert.match(await range.text(), /"value":"dg=="/)
for (const webSocket of [true, false]) {
  await use(await connect({ ...logging, endpoints: [String(node.url)], webSocket }))
}
await use(node)
await use(await open({ ...options, thread: true, settings: runInNewContext("({ limits: {} })") }))
await use(await open({ ...logging, memory: true }))
assert.equal(logged.filter((message) => message.includes("failed")).join(), "")
process.stdout.write("ok\n")
