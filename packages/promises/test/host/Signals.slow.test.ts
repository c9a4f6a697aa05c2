/** SIGTERM and SIGINT in a process that has called `open`. */
import { until } from "@distkv/harness"
import { once } from "node:events"
import { assert, it } from "vitest"
import { open } from "../../src/index.ts"
import { startOwner, type User } from "../sharing/User.ts"
import { makeDirectory, openForTest } from "../Stores.ts"

const endBy = async ({ child }: User, signal: NodeJS.Signals): Promise<unknown> => {
  const exited = once(child, "exit")
  child.kill(signal)
  return (await exited)[1]
}

const holdLock = (user: User): Promise<void> => user.run(async ({ kv }) => void await kv.lock("held", { ttl: "10m" }))

const isFree = async (dataDir: string): Promise<boolean> => {
  const kv = await openForTest({ dataDir, logLevel: "none" })
  return await kv.tryLock("held") !== null
}

it.for(
  [
    ["SIGTERM", { shared: false }],
    ["SIGINT", { shared: false, thread: true }],
    ["SIGTERM", { shared: true }],
    ["SIGTERM", { shared: false, signals: false }]
  ] as const
)("%s ends the process, and closes all its stores unless told not to (%o)", async ([signal, options]) => {
  const [dataDir, other] = [makeDirectory(), makeDirectory()]
  const user = await startOwner({ dataDir, ...options })
  await holdLock(user)
  await user.open({ dataDir: other, ...options })
  await holdLock(user)
  assert.strictEqual(await endBy(user, signal), signal)
  assert.deepStrictEqual([await isFree(dataDir), await isFree(other)], Array(2).fill(!("signals" in options)))
})

it("a second signal ends a process whose close is slow", async () => {
  const user = await startOwner({ dataDir: makeDirectory(), shared: false })
  await user.run(({ kv }) => new Promise((began) => void kv.withLock("slow", () => new Promise(() => began(null)))))
  user.child.kill("SIGTERM")
  await user.run(() => new Promise((resolve) => setTimeout(resolve, 1000)))
  assert.strictEqual(await endBy(user, "SIGINT"), "SIGINT")
})

it("a listener that waits for the others, as that of signal-exit does, gets to end the process", async () => {
  const user = await startOwner({ dataDir: makeDirectory(), shared: false })
  await user.run(() => {
    Reflect.set(globalThis, Symbol.for("signal-exit emitter"), { count: 1 })
    process.on("SIGTERM", () => process.listenerCount("SIGTERM") === 1 && process.kill(process.pid, "SIGKILL"))
  })
  assert.strictEqual(await endBy(user, "SIGTERM"), "SIGKILL")
})

it.for([false, true])("with a listener of its own, it gives up its vote and serves on (thread: %s)", async (thread) => {
  const shape = { secret: "s".repeat(32), expect: 1, logLevel: "none", raft: { host: "127.0.0.1", port: 0 } } as const
  const dataDir = makeDirectory()
  // The directory of a single node needs no peer to serve.
  await (await open({ dataDir, logLevel: "none" })).close()
  const user = await startOwner({ ...shape, dataDir, peers: ["127.0.0.1:1"], shared: false, thread })
  await user.run(() => void process.once("SIGTERM", () => {}))
  const { address } = await user.run(({ kv }) => kv.status())
  const heir = await openForTest({ ...shape, dataDir: makeDirectory(), peers: [address] })
  user.child.kill("SIGTERM")
  await until(
    "the loss of the vote",
    30_000,
    async () => await user.run(async ({ kv }) => (await kv.status()).role) === "learner" || undefined
  )
  await user.run(async ({ kv }) => void await kv.set("after", "yes"))
  assert.strictEqual((await heir.get("after"))?.text(), "yes")
})

it("the listeners go with the last store", async () => {
  const user = await startOwner({ dataDir: makeDirectory() })
  const count = () => user.run(() => process.listenerCount("SIGTERM") + process.listenerCount("SIGINT"))
  assert.strictEqual(await count(), 2)
  await user.close()
  assert.strictEqual(await count(), 0)
})

it("signals must be true or false", async () => {
  const failure = await open({ dataDir: makeDirectory(), signals: "no" as never }).catch(String)
  assert.include(failure, "signals must be true or false")
})
