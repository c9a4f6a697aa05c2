/** What a token's txn makes counts against that token's share, whichever protocol has carried it. */
import { RemoteDistKv } from "@distkv/client"
import { DistKv, Op, type Txn } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, type Scope } from "effect"
import { type Guarded, onGuarded, operator } from "./Guarded.ts"

interface Client {
  readonly txn: (txn: Txn) => Effect.Effect<unknown, { readonly _tag: string; readonly message: string }>
}

type Connect = (node: Guarded, token: string) => Effect.Effect<Client, unknown, Scope.Scope>

const overHttp: Connect = ({ clientOf }, token) => clientOf(token)

const overFrames: Connect = ({ url }, token) =>
  Effect.map(Layer.build(Layer.fresh(RemoteDistKv.layer({ endpoints: [url], token }))), Context.get(DistKv))

const declare = (client: Client, prefix: string) =>
  client.txn({ index: { action: "declare", prefix, on: ["a", "b"], unique: false, nulls: "first" } } as Txn)

describe.each([["HTTP", overHttp], ["frames", overFrames]])("over %s", (_, connect) => {
  // fails-with: token-declares-as-the-node, direct-declaration-has-no-owner
  it.live("a token declares no more indexes than stay free, and others still can", () =>
    onGuarded(function*(node) {
      const greedy = yield* connect(node, yield* node.create("greedy", "write"))
      const other = yield* connect(node, yield* node.create("other", "write"))
      for (let n = 0; n < 250; n++) yield* declare(node.kv, `own${n}/`)
      for (let n = 0; n < 3; n++) yield* declare(greedy, `greedy${n}/`)
      const { _tag, message } = yield* Effect.flip(declare(greedy, "fourth/"))
      assert.match(`${_tag}: ${message}`, /^InvalidRequest: .* 256 indexes, and a credential gets no more once/)
      yield* declare(greedy, "greedy0/")
      yield* declare(other, "other/")
      const admin = yield* connect(node, operator)
      for (const prefix of ["admin0/", "admin1/"]) yield* declare(admin, prefix)
      assert.match((yield* Effect.flip(declare(admin, "last/"))).message, /at most 256 indexes\. /)
    }))

  // fails-with: txn-grants-as-the-node
  it.live("a lease that a txn grants belongs to its token, and none is granted without an operation on it", () =>
    onGuarded(function*(node) {
      const [own, other] = [yield* node.create("own", "write"), yield* node.create("other", "write")]
      const client = yield* connect(node, own)
      const bare = yield* Effect.flip(client.txn({ grant: { id: 76, ttl: "1 hour" }, then: [Op.set("a", "")] }))
      assert.include(bare.message, "grant needs an id, and a set in then")
      yield* client.txn({ grant: { id: 77, ttl: "1 hour" }, then: [Op.set("a", "", { lease: 77 })] })
      const all = [node.kv, yield* node.clientOf(own), yield* node.clientOf(other)]
      const ids: Array<ReadonlyArray<number>> = []
      for (const { leases } of all) ids.push((yield* leases.list()).map(({ id }) => id))
      assert.deepStrictEqual(ids, [[77], [77], []])
    }))
})
