/** A program of the second release that reads and writes the messages of the HTTP interface. */
import * as Client from "@distkv/client"
import * as Contract from "@distkv/client/contract"
import * as Core from "@distkv/core"
import { assert, expect, it } from "@effect/vitest"
import { Result, Schema } from "effect"
import { revision, row } from "../firstRelease/Samples.ts"

const entry = { key: "a", value: "AQID", createRevision: "1", modRevision: "2", version: 2, lease: null }
const lease = { id: "7", ttl: 5 }
const contender = { key: "lock/a/7", lease: "7", token: "2" }
const rights = { name: "shop", role: "write", prefixes: ["shop/"], expiresAt: null } as const
const token = { ...rights, createdAt: "1970-01-01T00:00:00.000Z" }
const decode = <A>(schema: Schema.Codec<A, unknown>, text: string): A =>
  Schema.decodeUnknownSync(schema)(JSON.parse(text))

it("schemas accept the same messages", () => {
  const accepted: ReadonlyArray<readonly [Schema.Codec<unknown, unknown>, unknown]> = [
    [Client.CompactJson, { revision: "2" }],
    [Client.CompactedJson, { compactRevision: "2" }],
    [Client.LeaseText, "7"],
    [Client.ListedJson, { revision: "2", count: 1 }],
    [Client.ReadinessJson, { leader: true, applied: true, storage: true, open: true, member: true }],
    [Client.RevisionJson, { revision: "2" }],
    [Client.SetManyJson, { entries: [{ key: "a", value: "AQID" }] }],
    [Contract.AcquireJson, { lease: "7", permits: 2 }],
    [Contract.CallerJson, { ...rights, via: "token" }],
    [Contract.CampaignJson, { lease: "7", value: "AQID" }],
    [Contract.ContenderJson, contender],
    [Contract.CreatedTokenJson, { ...token, token: "secret", unconfirmed: [] }],
    [Contract.ElectionJson, { leader: { ...contender, value: "AQID" } }],
    [Contract.GrantJson, { ttl: "5s", id: 7 }],
    [Contract.KeepAliveJson, { ids: ["7", 8] }],
    [Contract.LeaseInput, 7],
    [Contract.LeaseJson, lease],
    [Contract.LeaseStateJson, { ...lease, remainingMs: 4, keys: ["a"] }],
    [Contract.LeasesJson, { leases: [lease] }],
    [Contract.LeftQueueJson, { revision: "2", deleted: true }],
    [Contract.LockQueueJson, { revision: "2", holders: [contender], waiters: [] }],
    [Contract.NewTokenJson, rights],
    [Contract.RenewedJson, { ttl: 5 }],
    [Contract.RenewedLeasesJson, { leases: [lease, { id: "8", ttl: null }] }],
    [Contract.RevokedJson, { revision: "2", deleted: 1 }],
    [Contract.RevokedTokenJson, { name: "shop", unconfirmed: ["bob"], last: true }],
    [Contract.TokenJson, token],
    [Contract.TokensJson, { tokens: [token] }],
    [Contract.TtlInput, "5s"],
    [Contract.TxnJson, { then: [{ get: { key: "a" } }] }],
    [Contract.Via, "ssh"],
    [Contract.WatchManyJson, { watches: [{ id: "w", prefix: "a", initial: true }] }]
  ]
  for (const [schema, value] of accepted) {
    const decoded = Schema.decodeUnknownSync(schema)(value, { onExcessProperty: "error" })
    assert.deepStrictEqual(Schema.decodeUnknownSync(schema)(Schema.encodeSync(schema)(decoded)), decoded)
  }
  assert.deepStrictEqual(Client.entryFrom(Schema.decodeUnknownSync(Client.EntryJson)(entry), row.value), row)
  assert.deepStrictEqual(Contract.tokenJson({ ...rights, createdAt: 0 }), token)
})

it("parameters and headers are parsed", () => {
  const key = { session: "12", sequence: "3" }
  const header = Contract.idempotencyHeaders(key)[Contract.idempotencyHeader]
  assert.deepStrictEqual([header, Result.getOrThrow(Contract.parseIdempotencyKey(header))], ["12:3", key])
  assert.deepStrictEqual(["7", "0"].map(Contract.leaseIdOf), [Core.LeaseId.make(7), null])
  expect(Result.getOrThrow(Contract.parseKeepAlive(`{"ids":["7",8]}`))).toEqual([7, 8])
  assert.strictEqual(Contract.parseNodeUrl("ssh://me@kv1:12000"), "ssh://kv1:12000")
  assert.strictEqual(Result.getOrThrow(Contract.parseTimeoutText("60s")), Contract.maxTimeoutMs)
  assert.strictEqual(Result.getOrThrow(Contract.parseProgressText("500ms")), 500)
  assert.deepStrictEqual([token.createdAt, "2030-02-31T00:00:00Z"].map(Contract.isTimeText), [true, false])
})

it("errors travel as problems", () => {
  const error = new Core.LeaseNotFound({ lease: Core.LeaseId.make(7) })
  const problem: Contract.Problem = Contract.problemOf(error)
  const expected = { status: 404, code: Contract.codeOf(error), title: Contract.titleOf(404), applied: "no" }
  expect(decode(Contract.ProblemJson, problem.body)).toMatchObject(expected)
  expect(Contract.errorOf(problem.body)).toMatchObject({ _tag: "LeaseNotFound", lease: 7 })
  assert.deepStrictEqual(
    [Contract.problemType, Contract.defect.status, Contract.retryAfterSeconds(1500)],
    ["application/problem+json", 500, 2]
  )
})

it("transactions and the messages of watches are written and read", () => {
  const txn = Result.getOrThrow(Contract.parseTxn(Contract.txnText({ then: [Core.Op.get("a")] })))
  expect(txn).toMatchObject({ then: [{ get: { key: "a" } }] })
  const result: Core.TxnResult = { succeeded: true, revision: revision(2), responses: [row, null] }
  expect(Contract.toTxnResult(decode(Contract.TxnResultJson, Contract.txnResultText(result)))).toMatchObject(result)
  const read = (text: string) => Contract.toWatchMessage(decode(Contract.WatchMessageJson, text))
  const message: Core.WatchMessage = { _tag: "Changes", revision: revision(2), events: [{ _tag: "Put", entry: row }] }
  expect([Contract.typeOf(message), read(Contract.watchText(message, "w"))]).toMatchObject(["changes", message])
  assert.instanceOf(
    read(Contract.watchFailedText(new Core.Compacted({ compactRevision: revision(2) }), null)),
    Core.Compacted
  )
})
