import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { SecureRandom } from "effect/crypto"
import { TestClock } from "effect/testing"
import type { Command, CommandOf } from "../../src/domain/Command.ts"
import type { Key } from "../../src/domain/Entry.ts"
import type { ClusterId, Incarnation } from "../../src/domain/Identity.ts"
import type { LeaseId } from "../../src/domain/Lease.ts"
import { after, type LogIndex, type Term } from "../../src/domain/Position.ts"
import { stamp } from "../../src/formats/RecordCodec.ts"
import { beginFrom, checkLog } from "../../src/node/Offline.ts"
import { recoverState } from "../../src/node/Recovery.ts"
import { LogStore } from "../../src/ports/LogStore.ts"
import * as MemoryLogStore from "../../src/ports/MemoryLogStore.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { encodeCommand } from "../../src/store/Commands.ts"
import { member, node } from "../raft/rules/Voters.ts"
import { Machine } from "../store/Machine.ts"

const put: CommandOf<"Put"> = {
  _tag: "Put",
  key: "k" as Key,
  value: new Uint8Array(1),
  ifRevision: null,
  previous: false,
  leaseId: null
}

const identity = {
  nodeId: node(1),
  incarnation: "1".repeat(32) as Incarnation,
  clusterId: "e".repeat(32) as ClusterId,
  founding: false,
  raftPort: null
}

describe("a log that is checked", () => {
  it.effect("tells the term of its last entry, which is not the one that the node had heard of", () =>
    Effect.gen(function*() {
      const store = yield* LogStore
      yield* store.saveIdentity(identity)
      const entries = [1, 3, 3].map((term, i) => stamp(encodeCommand(put, 0, 0), term as Term, (i + 1) as LogIndex))
      yield* store.write({ hardState: { term: 7 as Term, votedFor: null }, entries })
      const { found, lastTerm, problems } = yield* checkLog
      assert.deepStrictEqual([found.last, lastTerm, problems], [3, 3, []])
      yield* store.compact(3 as LogIndex)
      assert.strictEqual((yield* checkLog).lastTerm, 3, "also where all entries were dropped")
    }).pipe(Effect.provide(MemoryLogStore.layer)))
})

describe("a new cluster that begins with the state of another", () => {
  it.effect("opens no session whose number the old one gave out after the copy was made", () =>
    Effect.gen(function*() {
      const old = new Machine()
      old.apply(put)
      const copy = old.snapshot()
      const pieces = [yield* Effect.scoped(copy.read(0, copy.id.bytes)), null]
      const session = old.openSession()
      assert.isAbove(session, 0)

      yield* beginFrom(identity, member(node(1)), Effect.sync(() => pieces.shift() ?? null))
      const found = yield* (yield* LogStore).recover
      const { machine } = yield* recoverState(found, 1)
      const apply = (command: Command, of = 0) =>
        machine.apply(stamp(encodeCommand(command, of, of === 0 ? 0 : 1), found.base.term, after(machine.applied)))
      const opened = apply({ _tag: "OpenSession", owner: null })
      assert.notStrictEqual(opened._tag === "SessionOpened" ? opened.session : session, session)
      assert.strictEqual(apply(put, session)._tag, "SessionExpired")
    }).pipe(Effect.provide([MemoryLogStore.layer, MemoryStateStore.layer])))

  it.effect("has no leases and none of their keys, and times to live go on", () =>
    Effect.gen(function*() {
      const old = new Machine()
      const lease = 5 as LeaseId
      const set = (key: string, options: Partial<typeof put>) => old.apply({ ...put, key: key as Key, ...options })
      old.apply({ _tag: "GrantLease", lease, ttl: 1000, owner: null })
      old.apply({ _tag: "AdvanceClock", term: 1 as Term, ms: 5000, most: 0 })
      set("plain", {})
      set("leased", { leaseId: lease })
      set("timed", { ttl: 1000 })
      const copy = old.snapshot()
      const pieces = [yield* Effect.scoped(copy.read(0, copy.id.bytes)), null]
      yield* beginFrom(identity, member(node(1)), Effect.sync(() => pieces.shift() ?? null))
      const found = yield* (yield* LogStore).recover
      const { machine } = yield* recoverState(found, 1)
      const keys = () =>
        [...machine.scan({ from: null, to: null, prefix: null, reverse: false, keysOnly: true })].map(({ key }) => key)
      assert.deepStrictEqual(keys(), ["plain", "timed"])
      assert.strictEqual(machine.counters.keys, 2)
      assert.isUndefined(machine.leases.find(lease))
      const advance = (ms: number) => {
        const command = { _tag: "AdvanceClock", term: found.base.term, ms, most: 10 } as const
        machine.apply(stamp(encodeCommand(command), found.base.term, after(machine.applied)))
      }
      advance(6000)
      assert.deepStrictEqual(keys(), ["plain", "timed"])
      advance(6100)
      assert.deepStrictEqual(keys(), ["plain"])
    }).pipe(Effect.provide([MemoryLogStore.layer, MemoryStateStore.layer])))

  it.effect("starts higher if it begins later with the same copy, and elsewhere if at the same time", () =>
    Effect.gen(function*() {
      const old = new Machine()
      old.apply(put)
      const copy = old.snapshot()
      const bytes = yield* Effect.scoped(copy.read(0, copy.id.bytes))
      const begin = (byte: number) =>
        Effect.gen(function*() {
          const pieces = [bytes, null]
          const { newRevision } = yield* beginFrom(identity, member(node(1)), Effect.sync(() => pieces.shift() ?? null))
          const { base } = yield* (yield* LogStore).recover
          return { index: base.index, revision: newRevision }
        }).pipe(
          Effect.provide([Layer.fresh(MemoryLogStore.layer), Layer.fresh(MemoryStateStore.layer)]),
          Effect.provideService(
            SecureRandom.SecureRandom,
            SecureRandom.make((size) => new Uint8Array(size).fill(byte))
          )
        )
      yield* TestClock.setTime(Date.UTC(2027, 0, 1))
      const [one, two] = [yield* begin(7), yield* begin(255)]
      assert.isAbove(two.revision - one.revision, 1000)
      yield* TestClock.adjust("1 second")
      const later = yield* begin(0)
      assert.isAbove(later.revision - two.revision, 50_000)
      assert.isAbove(later.index - two.index, 50_000)
    }))
})
