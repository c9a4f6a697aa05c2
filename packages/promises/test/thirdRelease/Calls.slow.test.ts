/** A program of the third release that makes each call on keys and leases, with each of its options. */
import { DistKvError, Guard, Op } from "@distkv/promises"
import { expect, it } from "vitest"
import { call, collect, findFirst, openStore, signal } from "./Store.ts"

it("keys are written, read and deleted", async () => {
  await using kv = await openStore()
  const { revision } = await kv.set("a", "1", { ...call, ifRevision: 0, ttl: "1h" })
  const { previous } = await kv.set("a", Uint8Array.of(50), { previous: true, keepLease: true })
  expect([previous?.text(), previous?.json(), previous?.value[0]]).toEqual(["1", 1, 49])
  const entry = await kv.get("a", { ...call, consistency: "stale", minRevision: revision })
  expect(entry).toMatchObject({ createRevision: revision, version: 2, leaseId: null, ttl: 3_600_000 })
  await kv.set("a", "", { keepValue: true })
  const { entries } = await kv.getMany(["a", "none"], { atRevision: revision })
  expect(entries.map((one) => one?.text())).toEqual(["1", undefined])
  const modified = await kv.modify("a", (old) => [old?.text(), { value: "3", ttl: 60_000 }], call)
  expect(modified.result).toBe("2")
  const deleted = await kv.delete("a", { ...call, ifRevision: modified.revision, previous: true })
  expect([deleted.deleted, deleted.previous?.text(), await kv.get("a")]).toEqual([true, "3", null])
  expect(await kv.compact(modified.revision, call)).toEqual({ compactRevision: modified.revision })
  await expect(kv.get("a", { atRevision: revision })).rejects.toMatchObject({ code: "Compacted" })
})

it("ranges are listed and deleted", async () => {
  await using kv = await openStore()
  await kv.setMany([["k/1", "1"], ["k/2", "2"], ["k/3", "3"], ["k/4", "4"]], call)
  const page = await kv.list({ ...call, prefix: "k/", limit: 1, count: true, reverse: true, keysOnly: true })
  expect(page).toMatchObject({ entries: [{ key: "k/4" }], more: true, count: 4 })
  expect(await collect(kv.entries({ from: "k/", to: "k/3", after: "k/1" }))).toMatchObject([{ key: "k/2" }])
  expect(await kv.deleteRange({ ...call, prefix: "k/", limit: 1 })).toMatchObject({ deleted: 1, more: true })
  expect(await kv.deleteRange({ from: "k/", to: "k/3" })).toMatchObject({ deleted: 1 })
  expect(await kv.deleteRange({ from: "" })).toMatchObject({ deleted: 2 })
  expect(await kv.deleteRange({ all: true })).toMatchObject({ deleted: 0 })
})

it("errors have a code, and say whether the call took effect", async () => {
  await using kv = await openStore()
  await kv.set("a", "1")
  const error = await kv.set("a", "2", { ifRevision: 0 }).catch((error: unknown) => error)
  expect(error instanceof DistKvError && error.code === "CompareFailed" && error.current?.text()).toBe("1")
  expect(error).toMatchObject({ name: "DistKvError", applied: "no" })
  await expect(kv.get("a", { signal: AbortSignal.abort() })).rejects.toMatchObject({ name: "AbortError" })
  const own = new DistKvError("busy", { code: "Overloaded", retryAfterMs: 5, applied: "no" }, { cause: 1 })
  expect(own).toMatchObject({ message: "busy", retryAfterMs: 5, cause: 1 })
})

it("a write of a session is applied once", async () => {
  await using kv = await openStore()
  const { session } = await kv.openSession(call)
  const first = await kv.set("a", "1", { idempotencyKey: { session, sequence: 1 } })
  expect(await kv.set("a", "1", { idempotencyKey: { session, sequence: "1" } })).toEqual(first)
  expect(await kv.outcome(session, 1, call)).toMatchObject({ type: "Applied", ...first })
})

it("a transaction has each guard and operation", async () => {
  await using kv = await openStore()
  const { revision } = await kv.set("a", "1")
  const result = await kv.txn({
    if: [
      Guard.version("a", "=", 1),
      Guard.createRevision("a", ">", 0),
      Guard.modRevision("a", "<", revision + 1),
      Guard.lease("a", "!=", 7),
      Guard.value("a", "=", "1"),
      Guard.present("a"),
      Guard.absent("b"),
      Guard.empty({ prefix: "c" })
    ],
    grant: { id: 7, ttl: "1h" },
    then: [
      Op.set("b", "2", { lease: 7, previous: true }),
      Op.delete("a", { previous: true }),
      Op.deleteRange({ prefix: "c" }),
      Op.get("a", { atRevision: revision }),
      Op.list({ count: true })
    ]
  }, call)
  const listed = { entries: [{ leaseId: 7 }], count: 1 }
  expect(result.responses).toMatchObject([{ previous: null }, { deleted: true }, { deleted: 0 }, { key: "a" }, listed])
  const other = await kv.txn({ if: [{ empty: { all: true } }], else: [{ get: { key: "b" } }] })
  expect(!other.succeeded && other.responses[0]?.text()).toBe("2")
})

it("a watch has each kind of message", async () => {
  await using kv = await openStore()
  await kv.set("a", "1")
  const { revision } = await kv.set("a", "2")
  const present = await findFirst(kv.watch({ key: "a" }, { initial: true, signal }))
  expect(present).toMatchObject({ type: "Present", revision, entries: [{ version: 2 }] })
  const changes = kv.watch({ prefix: "a" }, { sinceRevision: revision, previous: true })
  expect(await findFirst(changes, ({ type }) => type === "Changes"))
    .toMatchObject({ events: [{ type: "Put", entry: { version: 2 }, previous: { version: 1 } }] })
  expect(await findFirst(kv.watch({ all: true }, { progress: "100ms" }), ({ type }) => type !== "Started"))
    .toMatchObject({ type: "Progress", revision })
})

it("leases end their keys", async () => {
  await using kv = await openStore()
  const ttl = 3_600_000
  expect(await kv.leases.grant({ id: 7, ttl: "1h" }, call)).toEqual({ id: 7, ttl })
  const held = await kv.lease({ id: 8, ttl }, call)
  await kv.set("a", "1", { lease: 7 })
  expect(await kv.leases.keepAlive(7, call)).toMatchObject({ ttl })
  expect(await kv.leases.get(7, call)).toMatchObject({ keys: ["a"], remainingMs: expect.any(Number) })
  expect(await kv.leases.list({ ...call, after: 7, limit: 1 })).toMatchObject([{ id: held.id }])
  expect(await kv.leases.revoke(7, call)).toMatchObject({ deleted: 1 })
  expect(held).toMatchObject({ signal: { aborted: false }, lost: expect.any(Promise) })
  await held.release()
  expect(await kv.leases.list()).toEqual([])
})

it("the cluster is shown and changed", async () => {
  await using kv = await openStore()
  await kv.awaitReady(call)
  await kv.set("a", "1")
  expect(await kv.status({ signal })).toMatchObject({ role: "leader", ready: { leader: true }, refused: null })
  expect(await kv.metrics({ signal })).toMatchObject({ keys: 1, store: { leases: 0 }, peers: [] })
  expect(await collect(kv.snapshot(call))).not.toEqual([])
  await kv.members.add({ id: "bob", address: "bob:1", publicKey: "memory bob", learner: true }, call)
  expect(await kv.members.updateAddress("bob", "bob:2", call)).toMatchObject({ address: "bob:2", standing: "learner" })
  await kv.members.remove("bob", { force: true })
  expect(await kv.members.list({ signal })).toMatchObject([{ standing: "voter" }])
  const stopped = kv.stopped({ signal })
  await kv.close({ timeout: "30s" })
  expect([await stopped, kv.url]).toEqual([undefined, null])
})
