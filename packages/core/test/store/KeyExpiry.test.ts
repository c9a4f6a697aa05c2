/** The memory and the turns of a node whose store has an index of the expiring keys. */
import { assert, describe, it } from "@effect/vitest"
import type { CommandOf } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import type { SessionId, Term } from "../../src/domain/Position.ts"
import { sessionKey, type SessionRow, SessionRowMap } from "../../src/domain/SessionRow.ts"
import { weighKey } from "../../src/store/expiry/HeldKeys.ts"
import { expiryWork } from "../../src/store/keys/Work.ts"
import { applyRowChanges } from "../../src/store/tables/ChangedRows.ts"
import { applyInParts, Machine } from "./Machine.ts"

const nameKey = (i: number): Key => `k${1000 + i}` as Key
const keyBytes = weighKey(nameKey(0))

/** A machine with a cache for ten keys, and 200 in its store. */
const fill = (attach: (i: number) => Partial<CommandOf<"Put">>): Machine => {
  const machine = new Machine(10 * keyBytes)
  for (let id = 1; id <= 10; id++) machine.apply({ _tag: "GrantLease", lease: id as LeaseId, ttl: 1000, owner: null })
  const put = { _tag: "Put", value: new Uint8Array(0), ifRevision: null, previous: false, leaseId: null } as const
  for (let i = 0; i < 200; i++) machine.apply({ ...put, key: nameKey(i), ...attach(i) })
  assert.isAbove(machine.inner.dirtyBytes, 200 * 1024, "their rows count as changes")
  machine.checkpoint()
  assert.strictEqual(machine.inner.ends.cachedBytes, 0)
  return machine
}

const advance = (most: number): CommandOf<"AdvanceClock"> => ({ _tag: "AdvanceClock", term: 1 as Term, ms: 900, most })

describe("expiring keys in an index", () => {
  it("are read only as far as they are deleted, if all end at one moment", () => {
    const machine = fill(() => ({ ttl: 100 }))
    for (let deleted = 25; deleted <= 200; deleted += 25) {
      assert.deepInclude(machine.apply(advance(25)), { deleted: 25 })
      assert.isUndefined(machine.inner.get(nameKey(deleted - 1)))
      assert.isAtMost(machine.inner.ends.cachedBytes, 2 * keyBytes)
    }
    assert.strictEqual(machine.inner.ends.nextEnd, Number.POSITIVE_INFINITY)
  })

  it("do not gather in memory when all leases are read", () => {
    const { ends } = fill((i) => ({ leaseId: 1 + i % 10 as LeaseId })).inner
    for (let id = 1; id <= 10; id++) {
      assert.deepStrictEqual(ends.keysOf(id as LeaseId), Array.from({ length: 20 }, (_, i) => nameKey(10 * i + id - 1)))
      assert.isAtMost(ends.cachedBytes, 30 * keyBytes)
    }
  })

  it("are read over several turns, and all end even if a checkpoint empties the cache in between", () => {
    const lease = 1 as LeaseId
    for (const command of [advance(200), { _tag: "EndLease", lease, expired: true } as const]) {
      const machine = fill(() => command._tag === "EndLease" ? { leaseId: lease } : { ttl: 100 })
      machine.freeze()
      const { most, outcome, parts } = applyInParts(machine, command, 10 * expiryWork, (part) => {
        if (part === 5) machine.thaw()
      })
      assert.deepInclude(outcome, { deleted: 200 })
      assert.isAbove(parts, 20)
      assert.isAtMost(most, 12 * expiryWork)
    }
  })
})

it("rows with the changes of a checkpoint applied are those of a store after it", () => {
  const change = (id: number, value: number | null): SessionRow => {
    const session = id as SessionId
    return { session, block: 0, bytes: value === null ? null : Uint8Array.of(...sessionKey(session, 0), value) }
  }
  const rows = new SessionRowMap([2, 4, 6, 8].map((id) => change(id, 0).bytes!))
  const changes = [
    change(10, 1),
    change(9, 1),
    change(4, null),
    change(6, null),
    change(6, 1),
    change(1, 1),
    change(7, null)
  ]
  const merged = [...applyRowChanges(rows.all(), changes)]
  rows.change(changes)
  assert.deepStrictEqual(merged, rows.all())
})
