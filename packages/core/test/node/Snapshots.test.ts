import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Queue } from "effect"
import { TestClock } from "effect/testing"
import type { SnapshotHeader, SnapshotId } from "../../src/domain/Snapshot.ts"
import * as Snapshots from "../../src/node/Snapshots.ts"
import * as MemoryStateStore from "../../src/ports/MemoryStateStore.ts"
import { SnapshotUnwritten, StateStore, type StoredSnapshot } from "../../src/ports/StateStore.ts"
import type { NodeMessage } from "../../src/raft/roles/NodeMessage.ts"
import { index, term } from "../raft/rules/Logs.ts"
import { node } from "../raft/rules/Voters.ts"

const idAt = (at: number): SnapshotId => ({ last: { term: term(1), index: index(at) }, bytes: 10, checksum: 0 })

describe("the snapshot that is sent", () => {
  it.effect("is not given up for a read of the one before it that fails", () =>
    Effect.gen(function*() {
      const fails = yield* Deferred.make<void>()
      const failing = Effect.andThen(
        Deferred.await(fails),
        Effect.fail(new SnapshotUnwritten({ message: "its file is closed" }))
      )
      const built: Array<StoredSnapshot> = [failing, Effect.succeed(new Uint8Array(10))].map((read, i) => ({
        id: idAt(i + 1),
        header: {} as SnapshotHeader,
        read: () => read
      }))
      const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
      const news: Array<NodeMessage["_tag"]> = []
      const heard = Effect.fnUntraced(function*(count: number) {
        while (news.length < count) yield* Effect.yieldNow
      })
      const { tasks, loops } = yield* Effect.provideService(
        Snapshots.make({
          offer: (message) => void news.push(message._tag),
          clusterId: () => null,
          bytesPerSecond: Number.POSITIVE_INFINITY
        }),
        StateStore,
        StateStore.of({ ...store, snapshot: () => Effect.sync(() => built.shift()!) })
      )
      for (const loop of loops) yield* Effect.forkScoped(loop)
      tasks.build()
      yield* heard(1)
      tasks.read(node(2), idAt(1), 0, 10)
      yield* Effect.yieldNow
      tasks.build()
      yield* heard(2)
      yield* Deferred.succeed(fails, undefined)
      for (let i = 0; i < 10; i++) yield* Effect.yieldNow
      assert.deepStrictEqual(tasks.current(), idAt(2))
      tasks.read(node(2), idAt(2), 0, 10)
      yield* heard(3)
      assert.deepStrictEqual(news, ["SnapshotBuilt", "SnapshotBuilt", "SnapshotRead"])
    }))

  // fails-with: builds-for-every-request
  it.effect("reaches a leader that is elected again while its earlier build is slow to stop", () =>
    Effect.gen(function*() {
      const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
      const built = { id: idAt(1), header: {} as SnapshotHeader, read: () => Effect.never }
      const build = Effect.as(Effect.sleep(1000), built)
      const slowToStop = [Effect.uninterruptible(build)]
      const snapshot = () => slowToStop.shift() ?? build
      const inbox = yield* Queue.unbounded<NodeMessage>()
      const { counters, tasks, loops } = yield* Effect.provideService(
        Snapshots.make({
          offer: (message) => void Queue.offerUnsafe(inbox, message),
          clusterId: () => null,
          bytesPerSecond: Number.POSITIVE_INFINITY
        }),
        StateStore,
        StateStore.of({ ...store, snapshot })
      )
      for (const loop of loops) yield* Effect.forkScoped(loop)
      tasks.build()
      yield* TestClock.adjust(100)
      tasks.drop()
      tasks.build()
      // A leader asks again whenever a build has ended without a snapshot.
      for (let ends = 0; ends < 2 && tasks.current() === null; ends++) {
        yield* TestClock.adjust(1000)
        yield* Queue.take(inbox)
        if (tasks.current() === null) tasks.build()
      }
      assert.deepStrictEqual(tasks.current(), idAt(1))
      assert.isFalse(counters.building)
    }))
})

describe("the snapshot that is received", () => {
  it.effect("is given up at once also while a state is being made of it, which ends before its file goes", () =>
    Effect.gen(function*() {
      const events: Array<string> = []
      const say = (event: string) => Effect.sync(() => void events.push(event))
      const store = MemoryStateStore.make(new MemoryStateStore.MemoryState())
      const receive: StateStore["Service"]["receive"] = Effect.acquireRelease(
        Effect.succeed({
          append: () => Effect.void,
          prepare: Effect.andThen(say("prepares"), Effect.onInterrupt(Effect.never, () => say("stops"))),
          install: Effect.never
        }),
        () => say("file goes")
      )
      const { counters, tasks, loops } = yield* Effect.provideService(
        Snapshots.make({ offer: () => {}, clusterId: () => null, bytesPerSecond: Number.POSITIVE_INFINITY }),
        StateStore,
        StateStore.of({ ...store, receive })
      )
      for (const loop of loops) yield* Effect.forkScoped(loop)
      const heard = Effect.fnUntraced(function*(count: number) {
        while (events.length < count) yield* Effect.yieldNow
      })
      tasks.receive(idAt(1))
      tasks.prepare()
      yield* heard(1)
      tasks.abandon()
      tasks.lacksRoom(idAt(1), 7)
      yield* heard(3)
      while (counters.failed === 0) yield* Effect.yieldNow
      assert.deepStrictEqual(events, ["prepares", "stops", "file goes"])
      assert.isFalse(counters.receiving)
    }))
})
