/** Leases and times to live in the state machine, with checkpoints and snapshots in between. */
import { assert, describe, it } from "@effect/vitest"
import type { CommandOf, Outcome } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import { feature, ownFeatures } from "../../src/domain/Features.ts"
import { type LeaseId, maxLeaseKeys } from "../../src/domain/Lease.ts"
import { emptyMembership } from "../../src/domain/Membership.ts"
import type { LogIndex, Revision, Term } from "../../src/domain/Position.ts"
import { entryOf } from "../../src/store/Commands.ts"
import { clockGrainMs } from "../../src/store/tables/Attachment.ts"
import { Machine } from "./Machine.ts"

const lease = (id: number) => id as LeaseId

class Store extends Machine {
  constructor(features = ownFeatures) {
    super()
    this.apply({ _tag: "Configure", membership: { ...emptyMembership, features } })
  }

  grant(id: number): Outcome {
    return this.apply({ _tag: "GrantLease", lease: lease(id), ttl: 1000, owner: null })
  }

  end(id: number, expired = false): Outcome {
    return this.apply({ _tag: "EndLease", lease: lease(id), expired })
  }

  set(key: string, options: Partial<CommandOf<"Put">> = {}, value = "v"): Outcome {
    const bytes = new TextEncoder().encode(value)
    return this.apply({
      _tag: "Put",
      key: key as Key,
      value: bytes,
      ifRevision: null,
      previous: false,
      leaseId: null,
      ...options
    })
  }

  advance(ms: number, most = 100): Outcome {
    return this.apply({ _tag: "AdvanceClock", term: 1 as Term, ms, most })
  }

  get keys(): ReadonlyArray<string> {
    return [...this.inner.scan({ from: null, to: null, prefix: null, reverse: false, keysOnly: true })]
      .map(({ key }) => key)
  }

  leaseOf(key: string): number | null | undefined {
    return this.inner.get(key as Key)?.leaseId
  }
}

/** The kinds of the events of a revision, in order. */
const eventsAt = (store: Machine, revision: number): ReadonlyArray<string> => {
  const events: Array<string> = []
  for (const key of ["a", "b", "c", "d", "m", "n"]) {
    const event = store.inner.eventAt(revision as Revision, key as Key)
    if (event === undefined) continue
    events[event.position] = `${event.entry !== null ? "put" : event.expired === true ? "expire" : "delete"} ${key}`
  }
  return events
}

describe("leases", () => {
  it("are granted once, end once, and use no revision without keys", () => {
    const store = new Store()
    assert.strictEqual(store.grant(5)._tag, "Done")
    assert.strictEqual(store.grant(5)._tag, "LeaseExists")
    assert.deepStrictEqual(store.end(5), { _tag: "Deleted", revision: 1 as Revision, deleted: 0 })
    assert.strictEqual(store.end(5)._tag, "LeaseNotFound")
    assert.strictEqual(store.grant(5)._tag, "Done", "an id can be used again")
    assert.strictEqual(store.set("a", { leaseId: lease(6) })._tag, "LeaseNotFound")
    assert.strictEqual(store.inner.revision, 1)
  })

  it("take their keys with them at one revision, in key order, and watchers can tell why", () => {
    for (const expired of [false, true]) {
      const store = new Store()
      store.grant(5)
      for (const key of ["m", "n", "a"]) store.set(key, { leaseId: lease(5) })
      store.checkpoint()
      store.set("b")
      assert.deepStrictEqual(store.end(5, expired), { _tag: "Deleted", revision: 6 as Revision, deleted: 3 })
      assert.deepStrictEqual(store.keys, ["b"])
      const kind = expired ? "expire" : "delete"
      const events = [`${kind} a`, `${kind} m`, `${kind} n`]
      assert.deepStrictEqual(eventsAt(store, 6), events)
      store.checkpoint()
      assert.deepStrictEqual(eventsAt(store, 6), events, "from the store")
      assert.deepStrictEqual(eventsAt(Machine.of(store), 6), events, "from a snapshot")
    }
  })

  it("lose a key that is set without them, and keep one that keeps its lease", () => {
    const store = new Store()
    store.grant(5)
    store.grant(6)
    for (const key of ["a", "b", "c", "d"]) store.set(key, { leaseId: lease(5) })
    store.set("a")
    store.set("b", { keepLease: true }, "w")
    store.set("c", { leaseId: lease(6) })
    store.set("d", { keepLease: true, keepValue: true }, "")
    assert.deepStrictEqual(["a", "b", "c", "d"].map((key) => store.leaseOf(key)), [null, 5, 6, 5])
    assert.strictEqual(new TextDecoder().decode(store.inner.get("d" as Key)!.value), "v")
    assert.strictEqual(store.inner.get("d" as Key)!.version, 2)
    store.end(5)
    assert.deepStrictEqual(store.keys, ["a", "c"])
    for (const options of [{ keepLease: true }, { keepValue: true }] as const) {
      const refused = store.set("none", options, "")
      assert.deepStrictEqual(refused, { _tag: "CompareFailed", revision: store.inner.revision, current: null })
    }
  })

  it("read their keys over several turns before they end", () => {
    const store = new Store()
    store.grant(5)
    for (let i = 0; i < 1000; i++) store.set(`k${i}`, { leaseId: lease(5) })
    const { inner } = Machine.of(store)
    const none = 0 as LogIndex
    const entry = entryOf({
      term: 1 as Term,
      index: inner.applied + 1 as LogIndex,
      session: none,
      sequence: none,
      unacknowledged: none,
      command: { _tag: "EndLease", lease: lease(5), expired: true }
    })
    let turns = 1
    while (!inner.prepare(entry, inner.work + 20_000)) turns++
    assert.isAbove(turns, 5)
    assert.deepInclude(inner.apply(entry), { deleted: 1000 })
  })

  it("hold a limited number of keys", () => {
    const store = new Store()
    store.grant(5)
    for (let i = 0; i < maxLeaseKeys; i++) store.set(`k${i}`, { leaseId: lease(5) })
    const { revision } = store.inner
    const refused = store.set("more", { leaseId: lease(5) })
    assert.deepStrictEqual(refused, { _tag: "TooManyEntries", revision, limit: maxLeaseKeys })
    assert.strictEqual(store.set("k1", { leaseId: lease(5) })._tag, "Put", "it holds this one already")
    assert.strictEqual((store.end(5) as { deleted?: number }).deleted, maxLeaseKeys)
  })
})

describe("times to live", () => {
  it("run by the store's clock, which never goes back", () => {
    const store = new Store()
    store.advance(5000)
    store.advance(4000)
    assert.strictEqual(store.inner.leases.clock.ms, 5000)
    store.set("a", { ttl: 1000 })
    store.advance(6000 + clockGrainMs - 1)
    assert.deepStrictEqual(store.keys, ["a"], "not early")
    const { revision } = store.inner
    assert.deepStrictEqual(store.advance(6000 + clockGrainMs), {
      _tag: "Deleted",
      revision: revision + 1 as Revision,
      deleted: 1
    })
    assert.deepStrictEqual(store.keys, [])
    assert.deepStrictEqual(eventsAt(store, revision + 1), ["expire a"])
  })

  it("stay with their entries in the past, also in checkpoints and snapshots", () => {
    const store = new Store()
    for (const options of [{ ttl: 1 }, { ttl: 2 ** 33 }, { keepLease: true }, {}] as const) store.set("a", options)
    const ttlsIn = ({ inner }: Machine) =>
      [2, 3, 4, 5].map((revision) => inner.eventAt(revision as Revision)!)
        .map(({ entry, previous }) => [entry?.ttl, previous?.ttl])
    const expected = [[1, undefined], [2 ** 33, 1], [2 ** 33, 2 ** 33], [undefined, 2 ** 33]]
    assert.deepStrictEqual(ttlsIn(store), expected)
    assert.deepStrictEqual(ttlsIn(Machine.of(store)), expected, "from a snapshot")
    assert.deepStrictEqual(ttlsIn(store), expected, "from the store")
  })

  it("are not stored in entries by a log from before that rule", () => {
    const store = new Store(ownFeatures & ~feature.entryTtls)
    store.set("a", { ttl: 1000 })
    assert.notProperty(store.inner.get("a" as Key), "ttl")
    assert.strictEqual(store.inner.ends.timedCount, 1)
  })

  it("are part of the digest, so that a replica with another clock is found out", () => {
    const [right, wrong] = [new Store(), new Store()]
    wrong.inner.leases.advance({ term: 1 as Term, ms: 5 })
    for (const store of [right, wrong]) store.set("a", { ttl: 1000 })
    assert.notStrictEqual(wrong.inner.digest.current, right.inner.digest.current)
  })

  it("begin anew with each set, unless the set keeps the time that is left", () => {
    const store = new Store()
    for (const key of ["a", "b", "c"]) store.set(key, { ttl: 1000 })
    store.advance(900)
    store.set("a", { ttl: 1000 })
    store.set("b", { keepLease: true })
    store.set("c")
    store.advance(1500)
    assert.deepStrictEqual(store.keys, ["a", "c"])
    store.advance(10_000)
    assert.deepStrictEqual(store.keys, ["c"])
  })

  it("end in the same order on a replica that began with a snapshot, in bounded steps", () => {
    const source = new Store()
    for (let i = 0; i < 300; i++) source.set(`k${(i * 7) % 300}`, { ttl: 1000 + (i * 13) % 5 })
    for (let i = 0; i < 300; i += 3) source.set(`k${i}`, { ttl: 1002 })
    const copy = Machine.of(source)
    for (const one of [source, copy]) one.checkpoint()
    let left = 300
    for (const most of [1, 2, 50, 100, 200]) {
      const command = { _tag: "AdvanceClock", term: 1 as Term, ms: 9000, most } as const
      const outcome = source.apply(command)
      assert.deepStrictEqual(outcome, copy.apply(command))
      assert.strictEqual(outcome._tag === "Deleted" ? outcome.deleted : null, Math.min(most, left))
      left -= Math.min(most, left)
      assert.strictEqual(source.inner.digest.current, copy.inner.digest.current)
      assert.isDefined(source.inner.digest.current)
      copy.checkpoint()
    }
  })
})

describe("other members", () => {
  const grant = { _tag: "GrantLease", lease: lease(7), ttl: 1000, owner: "a token" } as const

  it("get the owners of leases with a snapshot", () => {
    const source = new Store()
    source.apply(grant)
    assert.strictEqual(Machine.of(source).inner.leases.find(grant.lease)?.owner, grant.owner)
  })

  it("get the store's clock with a snapshot", () => {
    const source = new Store()
    source.advance(5000)
    assert.strictEqual(Machine.of(source).inner.leases.clock.ms, 5000)
  })
})

// fails-with: window-ends-only-when-swept
it("an increment does not continue a counter whose window is over, if no entry has deleted it", () => {
  const store = new Store()
  const set = { _tag: "Set", key: "n" as Key, value: new Uint8Array(), previous: false, leaseId: null } as const
  const whenHeld = [{ ...set, increment: { by: 1, window: 1000 } }]
  for (const ms of [0, 5000]) {
    store.advance(ms, 0)
    store.apply({ _tag: "GuardedTxn", guards: [], whenHeld, otherwise: [] })
  }
  assert.strictEqual(new TextDecoder().decode(store.inner.get("n" as Key)!.value), "1")
})
