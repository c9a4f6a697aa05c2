/** The identity file of a replica that belongs to no cluster yet. */
import { type Address, ClusterId, type Identity, type PublicKey } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { openDirectory, someIdentity, temporaryDirectory } from "./directories.ts"
import { refusal } from "./refusals.ts"

const { incarnation, nodeId: id } = someIdentity
/** The fields are not in the order of their schemas. */
const ballot = { by: incarnation, round: 7 }
const member = {
  standing: "voter",
  http: null,
  address: "n1:1" as Address,
  publicKey: "a b" as PublicKey,
  incarnation,
  id
} as const
const membership = {
  upkeep: { changes: [], changeCount: 0, expect: 1 },
  features: 3,
  outgoing: null,
  tombstones: [],
  members: [member]
}
const pledged: Identity = { pledge: { accepted: { membership, ballot }, promised: ballot }, ...someIdentity }

const save = (directory: string, identity: Identity) =>
  Effect.scoped(Effect.flatMap(openDirectory({ directory }), ({ log }) => log.saveIdentity(identity)))

describe("an identity", () => {
  it.live("has format 2 only while it has a pledge, so that earlier versions read that of a member", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      const promised = { ...someIdentity, pledge: { promised: ballot, accepted: null } }
      const joined = { ...someIdentity, clusterId: ClusterId.make("a".repeat(32)) }
      const replaced = { ...joined, replacedBy: ClusterId.make("b".repeat(32)) }
      for (const [identity, format] of [[promised, 2], [pledged, 2], [joined, 1], [replaced, 1]] as const) {
        yield* save(directory, identity)
        assert.strictEqual(JSON.parse(readFileSync(join(directory, "identity.json"), "utf8")).format, format)
        const found = yield* Effect.scoped(Effect.flatMap(openDirectory({ directory }), ({ log }) => log.recover))
        assert.deepStrictEqual(found.identity, identity)
      }
    }))

  it.live("is refused if its pledge has changed", () =>
    Effect.gen(function*() {
      const directory = yield* temporaryDirectory
      yield* save(directory, pledged)
      const file = join(directory, "identity.json")
      writeFileSync(file, readFileSync(file, "utf8").replace('"round": 7', '"round": 6'))
      assert.include((yield* refusal({ directory })).message, "checksum")
    }))
})
