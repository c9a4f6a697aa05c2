/**
 * A program of the seventh release that uses transactions, and the options that it added. It stands for those of users,
 * and passes on 0.7.0. If it fails, mend distkv, not the program.
 */
import { drawPort } from "@distkv/harness"
import { connect, type DistKv, Guard, open, type Transaction } from "@distkv/promises"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, assert, expect, it } from "vitest"
import { z } from "zod"
import { eventually, openStore, signal } from "../fifthRelease/Store.ts"

const host = "127.0.0.1"
const folder = mkdtempSync(join(tmpdir(), "distkv-seventh-"))
afterAll(() => rmSync(folder, { recursive: true }))

const User = z.object({ name: z.string(), address: z.object({ city: z.string() }) })
const newerUser = { name: "Ann", plan: "free", address: { city: "Oslo", zip: "0150" } }
const listKeys = ({ entries }: { readonly entries: ReadonlyArray<{ readonly key: string }> }): string =>
  entries.map(({ key }) => key).join(" ")

const assertCommit = async (kv: DistKv): Promise<void> => {
  const [{ id: lease }, mails] = [await kv.leases.grant({ ttl: "1h" }), kv.queue<string>("mails")]
  const { revision } = await kv.setMany([["a/1", "old"], ["a/2", "old"]])
  await kv.set("a/3", "old", { lease })
  const result = await kv.transaction(async (tx) => {
    tx.guard(Guard.absent("closed"))
    tx.delete("a/1", { ifRevision: revision })
    tx.set("a/2", "", { keepValue: true, lease, ifRevision: revision })
    tx.set("a/3", "new", { keepLease: true })
    tx.set("a/4", Uint8Array.of(52), { ttl: "1h" })
    tx.add(await mails.ops("hello"))
    expect(await Promise.all([tx.get("a/1"), tx.get("a/4")])).toMatchObject([null, { modRevision: 0 }])
    const page = await tx.list({ prefix: "a/", limit: 2, keysOnly: true })
    const rest = await tx.list({ prefix: "a/", after: page.entries.at(-1)!.key })
    return [page, rest, await tx.list({ from: "a/3", to: "a/5", reverse: true })].map(listKeys)
  }, { timeout: "60s", signal })
  assert.deepStrictEqual(result, ["a/2 a/3", "a/4", "a/4 a/3"])
  const { entries } = await kv.list({ prefix: "a/" })
  assert.deepStrictEqual(entries.map((entry) => entry.text()), ["old", "new", "4"])
  expect(entries).toMatchObject([{ leaseId: lease }, { leaseId: lease }, { ttl: 3_600_000 }])
  expect(await mails.list({ state: "waiting" })).toMatchObject({ jobs: [{ data: "hello" }] })
}

it("a transaction reads its own writes, and commits them with a job", async () => {
  await using kv = await openStore()
  await assertCommit(kv)
})

it("a transaction runs again after an insert into the range that it has listed", async () => {
  await using kv = await openStore()
  const listed = Promise.withResolvers<void>()
  const inserted = listed.promise.then(() => kv.set("seats/1", "ann"))
  const seen: Array<number> = []
  await kv.transaction(async (tx) => {
    seen.push((await tx.list({ prefix: "seats/" })).entries.length)
    listed.resolve()
    await inserted
    tx.set("taken", String(seen.at(-1)))
  }, { timeout: "60s" })
  assert.deepStrictEqual([seen, (await kv.get("taken"))?.text()], [[0, 1], "1"])
})

it("a transaction that fails writes nothing", async () => {
  await using kv = await openStore()
  const attempt = (rest: (tx: Transaction) => unknown) =>
    kv.transaction((tx) => {
      tx.set("a", "1")
      return rest(tx)
    })
  const own = new Error("too little")
  await expect(attempt(() => Promise.reject(own))).rejects.toBe(own)
  await expect(attempt((tx) => tx.guard(Guard.present("b")))).rejects.toMatchObject({ code: "CompareFailed" })
  await expect(attempt((tx) => tx.set("b", "", { ifRevision: 7 }))).rejects.toMatchObject({ code: "CompareFailed" })
  await expect(attempt((tx) => tx.set("b", "", { lease: 7 }))).rejects.toMatchObject({ code: "LeaseNotFound" })
  const endless = kv.transaction(() => new Promise(() => {}), { timeout: 20 })
  await expect(endless).rejects.toMatchObject({ code: "DeadlineExceeded", applied: "no" })
  const ended = await kv.transaction((tx) => tx)
  await expect(ended.get("a")).rejects.toMatchObject({ code: "InvalidRequest" })
  assert.isNull(await kv.get("a"))
})

it.each([true, false])("a collection with keepUnknownFields: %s is updated and migrated", async (keepUnknownFields) => {
  await using kv = await openStore()
  const [users, stored] = [kv.collection("users/", User, { keepUnknownFields }), kv.collection("users/")]
  for (const key of ["a", "b", "c"]) await stored.set(key, newerUser)
  await stored.set("invalid", 1)
  const moved = { name: "Ann", address: { city: "Bergen" } }
  await users.update("a", () => moved)
  await kv.transaction(async (tx) => {
    const view = tx.collection(users)
    assert.deepStrictEqual(await view.get("b"), { name: "Ann", address: { city: "Oslo" } })
    view.set("b", moved, { keepLease: true })
    view.delete("c", { ifRevision: (await view.getEntry("c"))!.modRevision })
    assert.strictEqual(listKeys(await view.list({ onInvalid: () => {} })), "a b")
  })
  const expected = keepUnknownFields ? { ...newerUser, address: { city: "Bergen", zip: "0150" } } : moved
  expect(await Promise.all(["a", "b", "c"].map((key) => stored.get(key)))).toEqual([expected, expected, null])
})

it("a client has transactions too, at a replica with the new options", async () => {
  const port = await drawPort()
  const common = { peers: [`${host}:${port}`], expect: 1, secret: crypto.randomUUID(), logLevel: "none" as const }
  await using voter = await open({
    ...{ ...common, dataDir: join(folder, "voter"), raft: { host, port }, voter: true },
    redis: { port: 0, containerMemory: "768MiB", closeSubscribers: true }
  })
  await eventually(async () => (await voter.status()).redis?.maxMemory).toBeLessThan(2 ** 28)
  await using job = await open({
    ...{ ...common, dataDir: join(folder, "job"), raft: { host, port: 0 }, voter: false },
    ...{ http: { host, port: 0 }, trustLoopback: true }
  })
  await using client = await connect({ endpoints: [job.url!] })
  await assertCommit(client)
  await expect(open({ dataDir: join(folder, "alone"), voter: false, logLevel: "none" })).rejects.toThrow("voter")
})
