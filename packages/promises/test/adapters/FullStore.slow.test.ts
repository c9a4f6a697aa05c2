/** A cache or a backlog that outgrows the smallest quota stops nothing else. */
import session from "express-session"
import { promisify } from "node:util"
import { expect, it } from "vitest"
import { keyvStore, sessionStore } from "../../src/adapters/index.ts"
import { connect, type DistKv, type DistKvError } from "../../src/index.ts"
import { closeAtEnd, makeDirectory, openForTest, rejection } from "../Stores.ts"
import { hour, waitFor } from "./Setup.ts"

const MiB = 2 ** 20

const openSmall = async (kind: string): Promise<DistKv> => {
  const node = await openForTest({
    dataDir: makeDirectory(),
    storage: { quotaBytes: 32 * MiB },
    thread: kind === "thread",
    shared: kind === "shared",
    http: kind === "connect" && { port: 0 },
    logLevel: "none"
  })
  return kind === "connect" ? closeAtEnd(await connect({ endpoints: [node.url!], logLevel: "none" })) : node
}

/** Writes in bursts until a whole burst is refused. Returns the bytes that were accepted. */
const fill = async (bytes: number, write: (id: string, text: string) => Promise<unknown>): Promise<number> => {
  const text = "x".repeat(bytes)
  const length = Math.min(1000, Math.ceil(20 * MiB / bytes))
  for (let accepted = 0, next = 0;;) {
    const offer = () => write(`${bytes}-${next++}`, text).then(() => "accepted", ({ code }: DistKvError) => code)
    const ends = await Promise.all(Array.from({ length }, offer))
    expect(ends).not.toContain("InvalidRequest")
    // A test that times out closes its store. Without this check, the loop would then block the process for ever.
    expect(ends).not.toContain("Shutdown")
    if (ends.every((end) => end === "StorageFull")) return accepted
    accepted += bytes * ends.filter((end) => end === "accepted").length
  }
}

const logIn = (kv: DistKv, user: string): Promise<void> => {
  const sessions = sessionStore(kv, session)
  return promisify(sessions.set.bind(sessions))("id", { user, cookie: { originalMaxAge: hour } })
}

it.each([["disk", 700], ["thread", 900_000], ["shared", 2100], ["connect", 60_000]])(
  "%s: refuses cache entries of %d bytes first, and then new jobs",
  async (kind, bytes) => {
    const kv = await openSmall(kind)
    const cache = keyvStore(kv, { prefix: "pages/" })
    const queue = kv.queue("mails")
    await cache.set("old", "1")
    expect(await fill(bytes, (id, text) => cache.set(id, text))).toBeGreaterThan(3 * MiB)
    await rejection("StorageFull", cache.set("old", "x".repeat(1_000_000)))
    expect(await keyvStore(kv, { prefix: "pages/" }).get("old")).toBeUndefined()

    expect(await fill(50_000, (_, text) => queue.add(text))).toBeGreaterThan(MiB)
    await fill(1, (_, text) => kv.queue("small").add(text))
    const data = "x".repeat(500_000)
    expect((await rejection("StorageFull", queue.addMany([{ data, delay: "1h" }]))).message).toContain("new jobs")
    await rejection("StorageFull", kv.txn({ then: await queue.ops(data) }))

    await logIn(kv, "ann")
    expect(await kv.withLock("invoices", () => "held")).toBe("held")
    await new Promise((ran) => kv.cron("report", "* * * * * *", ran))
    queue.work(async (job) => job.commit(...await kv.queue("receipts").ops("sent")), { concurrency: 4 })
    await waitFor(async () => expect(await queue.counts()).toMatchObject({ waiting: 0, running: 0, delayed: 0 }))
    await cache.clear()
    await waitFor(() => queue.add(data))
    await waitFor(() => cache.set("new", data))
  },
  180_000
)

it("leaves room beside a full cache for the history of many logins", async () => {
  const kv = await openSmall("disk")
  const cache = keyvStore(kv)
  await fill(100_000, (id, text) => cache.set(id, text))
  for (let round = 0; round < 100; round++) {
    await Promise.all(Array.from({ length: 250 }, () => logIn(kv, "x".repeat(800))))
  }
  expect(await kv.queue("mails").add("x")).toMatchObject({ duplicate: false })
}, 180_000)
