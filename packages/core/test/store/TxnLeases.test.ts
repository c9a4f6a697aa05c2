/** Txns that attach keys to leases, or set them for a time, on a state machine alone. */
import { makePrng, type Prng } from "@distkv/simulator"
import { SequentialStore } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import type { Command, CommandOf, Outcome } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { type LeaseId, maxLeaseKeys } from "../../src/domain/Lease.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import type { Term } from "../../src/domain/Position.ts"
import type { TxnOperation, TxnOperationOf } from "../../src/domain/Txn.ts"
import { encodeCommand, needsClock } from "../../src/store/Commands.ts"
import { applyInParts, Machine } from "./Machine.ts"

type SetOptions = Partial<TxnOperationOf<"Set">>

const lease = (id: number) => id as LeaseId

const set = (key: string, options: SetOptions = {}, value = "v"): TxnOperation => ({
  _tag: "Set",
  key: key as Key,
  value: new TextEncoder().encode(value),
  previous: false,
  leaseId: null,
  ...options
})

const txnOf = (...whenHeld: ReadonlyArray<TxnOperation>): CommandOf<"GuardedTxn"> => ({
  _tag: "GuardedTxn",
  guards: [],
  whenHeld,
  otherwise: []
})

const grant = (id: number): Command => ({ _tag: "GrantLease", lease: lease(id), ttl: 1000, owner: null })

const founding: Command = { _tag: "Configure", membership: { ...emptyMembership, features: 2047 } }

const founded = (): Machine => {
  const machine = new Machine()
  machine.apply(founding)
  return machine
}

const all = { from: null, to: null, prefix: null, reverse: false, keysOnly: false }

const entriesIn = ({ inner }: Machine): ReadonlyArray<string> =>
  Array.from(inner.scan(all), ({ key, value }) => `${key}=${new TextDecoder().decode(value)}`)

const drawOptions = (random: Prng): SetOptions =>
  random.pick<SetOptions>([
    {},
    { leaseId: lease(random.int(1, 3)) },
    { leaseId: lease(random.int(1, 3)), keepValue: true },
    { ttl: random.int(1, 500) },
    { keepLease: true },
    { keepLease: true, keepValue: true }
  ])

const drawCommand = (random: Prng, serial: number): Command => {
  if (random.chance(0.1)) return grant(random.int(1, 3))
  if (random.chance(0.1)) return { _tag: "EndLease", lease: lease(random.int(1, 3)), expired: random.chance(0.5) }
  if (random.chance(0.2)) return { _tag: "AdvanceClock", term: 1 as Term, ms: serial * 20, most: random.int(1, 4) }
  const keys = ["a", "b", "c", "d", "e", "f"].filter(() => random.chance(0.4))
  return txnOf(...keys.map((key): TxnOperation =>
    random.chance(0.1)
      ? { _tag: "Delete", key: key as Key, previous: false }
      : set(key, drawOptions(random), `v${serial}`)
  ))
}

describe("a txn that attaches keys", () => {
  it("does the same at once and in parts, on all layers of the state, as on the sequential store", () => {
    const happened = new Set<string>()
    for (let seed = 1; seed <= 40; seed++) {
      const random = makePrng(seed)
      const [whole, parted, model] = [founded(), founded(), new SequentialStore()]
      model.execute(founding)
      for (let serial = 1; serial <= 80; serial++) {
        const command = drawCommand(random, serial)
        const place = `seed ${seed}, command ${serial}`
        const first = whole.apply(command)
        assert.deepStrictEqual(applyInParts(parted, command, 600).outcome, first, place)
        model.execute(command)
        happened.add(first._tag === "TxnRefused" ? first.flaw : `${command._tag} ${first._tag}`)
        assert.strictEqual(whole.inner.revision, model.revision, place)
        assert.deepStrictEqual(entriesIn(whole), [...model.entries].map(([key, { value }]) => `${key}=${value}`).sort())
        assert.strictEqual(parted.inner.digest.current, whole.inner.digest.current, place)
        if (random.chance(0.2)) whole.checkpoint()
      }
      assert.deepStrictEqual(entriesIn(Machine.of(whole)), entriesIn(parted))
    }
    for (const name of ["CompareFailed", "LeaseNotFound", "GuardedTxn TxnDone", "AdvanceClock Deleted"]) {
      assert.include([...happened], name)
    }
  })

  it("counts the keys that it adds to a lease and takes from it", () => {
    const machine = founded()
    machine.apply(grant(5))
    const many = (from: number, count: number) =>
      Array.from({ length: count }, (_, i) => set(`k${from + i}`, { leaseId: lease(5) }))
    for (let from = 0; from < maxLeaseKeys - 100; from += 100) machine.apply(txnOf(...many(from, 100)))
    const refused = (place: number): Outcome => {
      const { revision } = machine.inner
      return { _tag: "TxnRefused", revision, succeeded: true, place, flaw: "TooManyEntries" }
    }
    assert.deepStrictEqual(machine.apply(txnOf(...many(maxLeaseKeys - 100, 101))), refused(100))
    assert.strictEqual(machine.inner.ends.countOf(lease(5)), maxLeaseKeys - 100)
    assert.strictEqual(machine.apply(txnOf(...many(maxLeaseKeys - 101, 101)))._tag, "TxnDone", "it holds one already")
    const exchanged = txnOf({ _tag: "Delete", key: "k0" as Key, previous: false }, set("k1"), ...many(maxLeaseKeys, 2))
    assert.strictEqual(machine.apply(exchanged)._tag, "TxnDone")
    assert.deepStrictEqual(machine.apply(txnOf(set("x"), ...many(20_000, 1))), refused(1))
    assert.strictEqual(machine.inner.ends.countOf(lease(5)), maxLeaseKeys)
  })

  it("needs the store's clock for times", () => {
    const options: ReadonlyArray<readonly [options: SetOptions, isTimed: boolean]> = [
      [{}, false],
      [{ ttl: 5 }, true],
      [{ leaseId: lease(5) }, false],
      [{ keepLease: true }, false],
      [{ keepValue: true }, false]
    ]
    for (const [given, isTimed] of options) {
      const whenHeld = txnOf(set("a"), set("b", given))
      for (const txn of [whenHeld, { ...whenHeld, whenHeld: [], otherwise: whenHeld.whenHeld }]) {
        assert.strictEqual(needsClock(encodeCommand(txn)), isTimed)
      }
    }
  })
})
