/** A program of the second release that uses the plain functions and values that it added to `@distkv/core`. */
import * as Core from "@distkv/core"
import * as Testing from "@distkv/core/testing"
import { assert, expect, it } from "@effect/vitest"
import { Schema } from "effect"
import { event, header, revision, row } from "../firstRelease/Samples.ts"

const lease = Core.LeaseId.make(7)

it("constants have their values", () => {
  assert.deepStrictEqual(
    [Core.linkReach, Core.maxLeaseKeys, Core.maxTtlMs, Core.maxLeasesAtOnce, Core.maxTimerMs, Core.maxPrefixes],
    [32_768, 10_000, 315_360_000_000, 4096, 2 ** 31 - 1, 32]
  )
  assert.deepStrictEqual(
    [Core.pastSnapshotVersion, Core.eventHasReplaced, Core.eventHasBefore, Core.eventExpired],
    [2, 16, 32, 64]
  )
  assert.include(Core.keyRule, "1024")
  assert.include(Core.tokenNameRule, "64")
})

it("schemas accept and refuse the same values", () => {
  const samples: ReadonlyArray<readonly [Schema.Codec<unknown, unknown>, unknown, unknown]> = [
    [Core.LeaseId, 1, 0],
    [Core.Ttl, 1, 0],
    [Core.LeaseOwner, "ada", ""],
    [Core.AccessRole, "write", "root"],
    [Core.TokenName, "shop-1", "-"],
    [Core.SnapshotProgress, { receivedBytes: 1, sizeBytes: null }, {}]
  ]
  for (const [schema, right, wrong] of samples) {
    assert.deepStrictEqual([right, wrong].map(Schema.is(schema)), [true, false])
  }
  assert.deepStrictEqual(["a", "a b"].map((name) => Core.isTokenName(name)), [true, false])
})

it("errors have their tags, fields and HTTP statuses", () => {
  const message = "why"
  const errors: ReadonlyArray<Core.ServiceError> = [
    new Core.Compacted({ compactRevision: revision(3) }),
    new Core.LeaseNotFound({ lease }),
    new Core.LeaseExists({ lease }),
    new Core.LockLost({ message }),
    new Core.LockTimeout({ message }),
    new Core.Unauthorized({ message })
  ]
  assert.deepStrictEqual(errors.map((error) => [error._tag, error.applied, Core.httpStatusOf(error)]), [
    ["Compacted", null, 410],
    ["LeaseNotFound", "no", 404],
    ["LeaseExists", "no", 409],
    ["LockLost", null, 409],
    ["LockTimeout", null, 408],
    ["Unauthorized", "no", 401]
  ])
  const damaged = Core.untrustedData("damaged", new Error("disk"))
  assert.isTrue(Core.isStorageFailed(damaged) && Core.isToBeReplaced(damaged))
})

it("addresses are read and written", () => {
  const address: Core.HostPort = { host: "::1", port: 12_000 }
  assert.strictEqual(Core.formatHostPort(address), "[::1]:12000")
  for (const parse of [Core.splitHostPort, Core.parseHostPort, Core.parseReachable]) {
    assert.deepStrictEqual([parse("[::1]:12000"), parse("nowhere")], [address, undefined])
  }
  assert.strictEqual(Core.parseEndpoint("localhost:11000"), "http://localhost:11000")
  assert.deepStrictEqual(["127.0.0.2", "10.0.0.1"].map(Core.isLoopback), [true, false])
})

it("rights are checked", () => {
  const rights: Core.Rights = { name: "shop", role: "write", prefixes: ["shop/"] }
  assert.deepStrictEqual([Core.hasRole("write", "read"), Core.hasRole("write", "admin")], [true, false])
  assert.isNull(Core.flawOfRights(rights))
  assert.isString(Core.flawOfRights({ ...rights, role: "admin" }))
  assert.isNull(Core.denyRole(rights, "write") ?? Core.denyRange(rights, { prefix: "shop/a" }))
  assert.include(Core.denyRole(rights, "admin")?.message, "admin")
  assert.isNotNull(Core.denyRange(rights, { prefix: "other/" }))
})

it("the end of an entry has the same bytes", () => {
  const bytes = new Uint8Array(8)
  assert.strictEqual(Core.putEnd(bytes, 0, { leaseId: lease }), 8)
  assert.deepStrictEqual([[...bytes], Core.getEnd(bytes, 0)], [[7, 0, 0, 0, 0, 0, 0, 0], { leaseId: lease }])
  Core.putEnd(bytes, 0, { leaseId: null, ttl: 5 })
  assert.deepStrictEqual([[...bytes], Core.getEnd(bytes, 0)], [[5, 0, 0, 0, 0, 0, 0, 128], { leaseId: null, ttl: 5 }])
  assert.deepStrictEqual([Core.hasEnd(Core.noEnd), Core.hasEnd(Core.withTtl(row, 5))], [false, true])
})

it("the history and snapshots are described", () => {
  assert.deepStrictEqual(Core.placeAfter(event, event.revision), { revision: revision(2), position: 1 })
  assert.strictEqual(Core.pastOf(header), 1)
  assert.isTrue(Core.carriesReplaced(header, event))
  assert.strictEqual(Core.deletionBefore(header, { before: revision(2) }), 2)
  assert.isFalse(Core.beginsAsSnapshot(new TextEncoder().encode("no snapshot at all")))
  assert.include(Core.snapshotText({ receivedBytes: 1_000_000, sizeBytes: 2_000_000 }), "50")
  assert.strictEqual(Core.withoutHistory(Core.metaOfSnapshot(header)).compactRevision, header.revision)
  expect(Core.MemoryStateStore.pageOf([event], 0, 5, () => true)).toMatchObject({ events: [event] })
  assert.deepStrictEqual([Core.millisOf("2 seconds"), Testing.isSlow({})], [2000, false])
})
