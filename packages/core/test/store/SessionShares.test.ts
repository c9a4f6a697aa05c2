/** Tests which session ends when a new one needs room. */
import { makePrng } from "@distkv/simulator"
import { membershipOf } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import type { NodeId } from "../../src/domain/Identity.ts"
import type { SessionId } from "../../src/domain/Position.ts"
import { clientSessions } from "../../src/store/tables/WriteSessions.ts"
import { Machine } from "./Machine.ts"

const founded = (features = ownFeatures): Machine => {
  const machine = new Machine()
  machine.apply({ _tag: "Configure", membership: membershipOf(["n1"], { features }) })
  return machine
}

const open = (machine: Machine, owner: string | null, count = 1): ReadonlyArray<SessionId> =>
  Array.from({ length: count }, () => {
    const outcome = machine.apply(owner === null ? { _tag: "OpenSession", owner } : { _tag: "OpenOwnedSession", owner })
    return outcome._tag === "SessionOpened" ? outcome.session : assert.fail(outcome._tag)
  })

const stillOpen = ({ inner }: Machine, sessions: ReadonlyArray<SessionId>): ReadonlyArray<SessionId> =>
  sessions.filter((id) => inner.sessions.find(id) !== undefined)

describe("a credential that opens many sessions", () => {
  it("ends only its own, the least recently used first", () => {
    const machine = founded()
    const member = "n1" as NodeId
    machine.apply({ _tag: "OpenSession", owner: { member, run: 1 } })
    const others = [...open(machine, "few", 3), ...open(machine, null, 3)]
    const many = open(machine, "many", clientSessions - others.length)
    machine.apply({ _tag: "Seal" }, { session: many[0]!, sequence: 1 })
    open(machine, "many")
    assert.deepStrictEqual(stillOpen(machine, many.slice(0, 3)), [many[0]!, many[2]!])
    open(machine, "many", clientSessions)
    others.push(...open(machine, "late", 3))
    assert.deepStrictEqual(stillOpen(machine, others), others)
    assert.isDefined(machine.inner.sessions.ofMember(member))
    assert.strictEqual(machine.inner.sessions.count, clientSessions + 1)
  })

  it("takes no more than an equal share from one that has many", () => {
    const machine = founded()
    const first = open(machine, "first", clientSessions)
    open(machine, "second", clientSessions)
    assert.deepStrictEqual(stillOpen(machine, first), first.slice(clientSessions / 2))
  })

  it("replaces those of revoked tokens first", () => {
    const machine = founded()
    const [kept, revoked] = ["a", "b"].map((name) => {
      const hash = name.repeat(64)
      const token = { name, hash, role: "read", prefixes: [], createdAt: 1, expiresAt: null } as const
      machine.apply({ _tag: "CreateToken", token })
      return open(machine, hash, 2)
    })
    machine.apply({ _tag: "RevokeToken", name: "b" })
    open(machine, "many", clientSessions)
    assert.deepStrictEqual(stillOpen(machine, [...kept!, ...revoked!]), kept)
  })

  it("ends the least recently used one of all in a log from before their shares", () => {
    const machine = founded(ownFeatures & ~feature.sessionShares)
    const few = open(machine, "few", 2)
    open(machine, "many", clientSessions - 1)
    assert.deepStrictEqual(stillOpen(machine, few), few.slice(1))
  })

  it("ends the same ones on a node that began with a snapshot", () => {
    const random = makePrng(1)
    const owners = ["a", "b", "c", null]
    const source = founded()
    const all = owners.flatMap((owner) => open(source, owner, clientSessions / owners.length))
    for (const session of random.shuffle(all).slice(0, 3000)) source.apply({ _tag: "Seal" }, { session, sequence: 1 })
    const copy = Machine.of(source)
    for (let i = 0; i < 50; i++) {
      const owner = random.pick([...owners, "d", "e"])
      for (const machine of [source, copy]) open(machine, owner)
      assert.deepStrictEqual(stillOpen(copy, all).join(), stillOpen(source, all).join())
    }
    assert.isBelow(stillOpen(source, all).length, all.length)
  })
})
