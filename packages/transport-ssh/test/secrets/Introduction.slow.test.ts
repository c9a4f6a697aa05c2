/** Nodes whose keys a secret introduces, over real SSH. */
import { TransportStation } from "@distkv/simulator/internal"
import { Keys } from "@distkv/transport-ssh"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { connected } from "../support/connected.ts"
import { makeReplica, otherSecret, secret } from "../support/replicas.ts"

const { answerWith, connect, joinOf, memberOf, membershipOf, say, until, vote } = TransportStation

const hasLogged = ({ logged }: { readonly logged: ReadonlyArray<string> }, text: string): boolean =>
  logged.some((line) => line.includes(text))

describe("a shared secret", () => {
  it.live.each(["ed25519", "rsa"] as const)(
    "introduces an unknown %s key in both directions",
    (keyType) =>
      Effect.gen(function*() {
        const [one, other] = [yield* makeReplica("n1", { secret, keyType }), yield* makeReplica("n2", { secret })]
        assert.include(one.publicKey, keyType)
        for (const [from, to] of [[one, other], [other, one], [one, one]] as const) {
          const expected = { publicKey: to.publicKey, reply: `${from.publicKey}: hello`, ownAddress: from.address }
          assert.deepStrictEqual<unknown>(yield* from.meet(to.address), expected)
        }
        assert.strictEqual(one.ssh.stats().failedAuthentications + other.ssh.stats().failedAuthentications, 0)
      })
  )

  it.live("introduces a key to a node whose own key is trusted already, and the other way round", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* makeReplica("n1", { secret }), yield* makeReplica("n2", { secret })]
      yield* Keys.authorize(one.dir, other.key.line)
      assert.strictEqual((yield* one.meet(other.address)).publicKey, other.publicKey)
      assert.strictEqual((yield* other.meet(one.address)).publicKey, one.publicKey)
    }))

  // fails-with: revokes-introduced-keys
  it.live("carries a request to join, and a link before the membership is committed", () =>
    Effect.gen(function*() {
      const { station: one } = yield* makeReplica("n1", { secret })
      const { station: other } = yield* makeReplica("n2", { secret })
      answerWith(one, { _tag: "NotLeader" })
      assert.strictEqual((yield* other.open.call(one.open.address, joinOf(other), 20_000))._tag, "NotLeader")
      const identity = yield* one.open.identify!(other.open.address, other.transport.publicKey, 20_000)
      assert.strictEqual(identity.nodeId, other.id)
      one.open.setMembership(membershipOf(memberOf(one), memberOf(other)), membershipOf(memberOf(one)))
      yield* until("they are connected", () => connected(one))
      say(one, other, vote(1))
      yield* until("the message arrives", () => other.heard.length === 1)
    }))

  // fails-with: offers-one-secret
  it.live("may be any one of several, on either side", () =>
    Effect.gen(function*() {
      const changing = yield* makeReplica("n1", { secret: [otherSecret, secret] })
      for (const text of [secret, otherSecret]) {
        const other = yield* makeReplica("n2", { secret: text })
        assert.strictEqual((yield* changing.meet(other.address)).publicKey, other.publicKey)
        assert.strictEqual((yield* other.meet(changing.address)).publicKey, changing.publicKey)
      }
    }))

  // fails-with: secret-without-members
  it.live("is not needed between members, so they stay members when it changes", () =>
    Effect.gen(function*() {
      const one = yield* makeReplica("n1", { secret, trust: "file" })
      const other = yield* makeReplica("n2", { secret: otherSecret, trust: "file" })
      yield* connect(one.station, other.station)
      assert.strictEqual((yield* one.meet(other.address)).publicKey, other.publicKey)
      assert.isFalse(hasLogged(one, "wrong secret") || hasLogged(other, "wrong secret"))
    }))

  it.live("does not bring back a key that was removed", () =>
    Effect.gen(function*() {
      const { logged, station: one } = yield* makeReplica("n1", { secret })
      const { publicKey, station: gone } = yield* makeReplica("n2", { secret })
      const tombstones = [{ id: TransportStation.identityOf("formerly", null).nodeId, publicKey }]
      one.open.setMembership({ ...membershipOf(memberOf(one)), tombstones })
      gone.open.setMembership(membershipOf(memberOf(one), memberOf(gone)))
      yield* until("it is notified", () => gone.heard.some(({ message }) => message._tag === "Refused"))
      assert.isTrue(hasLogged({ logged }, "it was removed from the cluster"))
      assert.lengthOf(one.heard, 0)
    }))
})

describe("a wrong secret", () => {
  // fails-with: any-proof-will-do
  it.live("is named as such on both sides, and is not shown", () =>
    Effect.gen(function*() {
      const [one, other] = [yield* makeReplica("n1", { secret }), yield* makeReplica("n2", { secret: otherSecret })]
      const reason = yield* Effect.flip(one.meet(other.address))
      assert.include(reason, "wrong secret")
      assert.isTrue(hasLogged(other, "refused a node at 127.0.0.1: wrong secret"))
      one.station.open.setMembership(membershipOf(memberOf(one.station), memberOf(other.station)))
      yield* until("the dialer logs it", () => hasLogged(one, "n2 cannot be reached: wrong secret"))
      assert.notInclude([reason, ...one.logged, ...other.logged].join(), "dkv_")
    }))
})

describe("a node without a secret", () => {
  it.live("neither lets a secret introduce a key, nor meets a trusted one", () =>
    Effect.gen(function*() {
      const [replica, plain] = [yield* makeReplica("n1", { secret }), yield* makeReplica("n2", {})]
      assert.isUndefined(plain.station.open.meetings)
      assert.include(yield* Effect.flip(replica.meet(plain.address)), "it has no secret")
      const call = plain.station.open.call(replica.station.open.address, joinOf(plain.station), 20_000)
      assert.include((yield* Effect.flip(call)).message, "is not in this node's")

      yield* Keys.authorize(plain.dir, replica.key.line)
      yield* Keys.authorize(replica.dir, plain.key.line)
      assert.include(yield* Effect.flip(replica.meet(plain.address)), "it has no secret")
      yield* connect(replica.station, plain.station)
    }))
})
