import { assert, describe, it } from "@effect/vitest"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import { type LeaseId, maxLeases } from "../../src/domain/Lease.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import { Machine } from "./Machine.ts"

/** A state with room for `free` more leases. The others have no owner, and ids from 1,000 on. */
const nearlyFull = (free: number, features = ownFeatures): Machine => {
  const machine = new Machine()
  machine.apply({ _tag: "Configure", membership: { ...emptyMembership, features } })
  for (let i = 0; i < maxLeases - free; i++) {
    machine.inner.leases.grant({ id: 1000 + i as LeaseId, ttl: 1000, owner: null })
  }
  return machine
}

const grant = (machine: Machine, id: number, owner: string | null = null): string =>
  machine.apply({ _tag: "GrantLease", lease: id as LeaseId, ttl: 1000, owner })._tag

const end = (machine: Machine, id: number) => machine.apply({ _tag: "EndLease", lease: id as LeaseId, expired: true })

describe("the limit for leases", () => {
  it("leaves room for other credentials and for admins, and is exact", () => {
    const machine = nearlyFull(4)
    const owners = ["a", "a", "a", "b", "b", null, null]
    assert.deepStrictEqual(
      owners.map((owner, i) => grant(machine, i + 1, owner) === "Done"),
      [true, true, false, true, false, true, false]
    )
    assert.strictEqual(machine.inner.leases.count, maxLeases)
    assert.deepStrictEqual([grant(machine, 1), grant(machine, 9, "c")], ["LeaseExists", "TooManyEntries"])
    end(machine, 1)
    assert.strictEqual(grant(machine, 1, "a"), "TooManyEntries")
    end(machine, 2)
    assert.strictEqual(grant(machine, 1, "a"), "Done")
  })

  it("does not hold until all members have it, and a larger state keeps its leases", () => {
    const machine = nearlyFull(0, ownFeatures & ~feature.leaseLimit)
    assert.strictEqual(grant(machine, 1, "a"), "Done")
    machine.apply({ _tag: "Configure", membership: { ...emptyMembership, features: ownFeatures } })
    assert.deepStrictEqual([grant(machine, 2), machine.inner.leases.count], ["TooManyEntries", maxLeases + 1])
  })

  it("counts the leases of each credential alike after a snapshot", () => {
    const source = nearlyFull(maxLeases)
    for (const [i, owner] of ["a", "a", "a", "b", null].entries()) grant(source, i + 1, owner)
    end(source, 1)
    for (const { inner } of [source, Machine.of(source)]) {
      assert.deepStrictEqual(["a", "b", "c"].map((owner) => inner.leases.countOwnedBy(owner)), [2, 1, 0])
    }
  })
})
