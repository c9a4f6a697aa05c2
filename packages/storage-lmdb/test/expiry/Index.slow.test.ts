import { type Key, MemoryStateStore, StateStore, type Term } from "@distkv/core"
import { Offline } from "@distkv/core/internal"
import { StateMachine } from "@distkv/simulator/internal"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { encodeNumber, stampKey, toCountKey, toOrderKey, toPositionKey } from "../../src/expiry/IndexRows.ts"
import { Disk, type DiskFunctions, realDisk } from "../../src/io/Disk.ts"
import { changeRow, countRows, flipRow } from "../damage.ts"
import { hardState, noOps, openDirectory, someIdentity, temporaryDirectory } from "../directories.ts"
import { apply, drawCommands, founding, keyCount, leases, nameKey, setAll } from "./workload.ts"

interface Replica {
  readonly store: StateStore["Service"]
  readonly machine: StateMachine
}

/** Runs `body` on the state of a directory, with no cache of expiring keys. */
const withReplica = <A, E>(directory: string, body: (replica: Replica) => Effect.Effect<A, E>) =>
  Effect.scoped(Effect.gen(function*() {
    const { log, state: store } = yield* openDirectory({ directory })
    if ((yield* log.recover).identity === null) {
      yield* log.saveIdentity(someIdentity)
      yield* log.write({ hardState: hardState(1, null), entries: noOps(1, 1, 1000) })
    }
    Object.assign(store.expiry ?? {}, { cacheBytes: 0 })
    return yield* body({ store, machine: new StateMachine(store, yield* store.recover) })
  }))

const save = ({ machine, store }: Replica) => Effect.map(store.checkpoint(machine.freeze()), () => machine.thaw())

const sendSnapshot = (from: Replica, to: Replica) =>
  Effect.scoped(Effect.gen(function*() {
    const snapshot = (yield* from.store.snapshot(null))!
    const incoming = yield* to.store.receive
    for (let at = 0; at < snapshot.id.bytes; at += 8192) yield* incoming.append(yield* snapshot.read(at, 8192))
    yield* incoming.prepare
    to.machine.replace()
    to.machine.replaced(yield* incoming.install)
  }))

const findProblems = ({ store }: Replica) =>
  Effect.map(Effect.provideService(Offline.checkState, StateStore, store), ({ problems }) => problems)

const describeEnds = ({ ends, metadata }: StateMachine): string =>
  JSON.stringify([
    ends.timedCount,
    Array.from({ length: keyCount / 10 }, (_, i) => metadata(nameKey(10 * i)))
      .map((entry) => entry && ends.timeOf(entry.key, entry.modRevision)?.until),
    leases.map((lease) => ends.keysOf(lease))
  ])

/** A directory with this many hundreds of keys with a time to live. */
const fill = Effect.fnUntraced(function*(hundreds: number) {
  const directory = yield* temporaryDirectory
  const key = yield* withReplica(directory, (replica) => {
    const { machine, store } = replica
    apply(machine, founding)
    for (let i = 0; i < hundreds; i++) {
      apply(machine, setAll(Array.from({ length: 100 }, (_, j) => `${i}/${j}` as Key), { ttl: 1000 }))
    }
    const second = machine.get("0/1" as Key)!
    return Effect.map(save(replica), () => store.expiry!.findUnsafe(second.key, second.modRevision)!)
  })
  return { directory, key, path: join(directory, "state.mdb") }
})

const expire = ({ machine }: Replica, most: number) =>
  apply(machine, { _tag: "AdvanceClock", term: 1 as Term, ms: 5000, most })

const withDisk = (disk: Partial<DiskFunctions>) => Effect.provideService(Disk, { ...realDisk, ...disk })

describe("the index of expiring keys", () => {
  it.live(
    "gives the results and snapshots of version 0.3.0, through checkpoints, restarts and installs",
    () =>
      Effect.gen(function*() {
        const directory = yield* temporaryDirectory
        const state = new MemoryStateStore.MemoryState()
        const store = MemoryStateStore.make(state)
        const plain = { store, machine: new StateMachine(store, null) }
        const commands = drawCommands()
        const compare = ({ machine }: Replica): void => {
          for (let i = 0; i < 20; i++) {
            const { value: command } = commands.next()
            assert.deepStrictEqual(apply(machine, command), apply(plain.machine, command))
            assert.strictEqual(machine.digest.current, plain.machine.digest.current)
            assert.isAtMost(machine.ends.nextEnd, plain.machine.ends.nextEnd)
          }
          assert.strictEqual(describeEnds(machine), describeEnds(plain.machine))
        }
        for (let start = 0; start < 9; start++) {
          yield* withReplica(
            directory,
            Effect.fnUntraced(function*(indexed) {
              compare(indexed)
              const checkpoint = indexed.machine.freeze()
              compare(indexed)
              yield* indexed.store.checkpoint(checkpoint)
              compare(indexed)
              indexed.machine.thaw()
              assert.strictEqual(indexed.machine.ends.cachedBytes, 0)
              compare(indexed)
              yield* Effect.all([save(indexed), save(plain)])
              assert.deepStrictEqual(yield* findProblems(indexed), [])
              if (start % 3 > 0) yield* start % 3 === 1 ? sendSnapshot(plain, indexed) : sendSnapshot(indexed, plain)
              assert.strictEqual(describeEnds(indexed.machine), describeEnds(plain.machine))
            })
          )
        }
        // Version 0.3.0 computed these from the same commands.
        assert.deepStrictEqual(
          { digest: plain.machine.digest.current, checksum: state.snapshot(null, "present")!.id.checksum },
          { digest: 518011823417346, checksum: 800794931 }
        )
      }),
    120_000
  )

  it.live(
    "is built again after a version without it has run, also if the disk is full or fails at first",
    () =>
      Effect.gen(function*() {
        const { directory, path } = yield* fill(100)
        yield* changeRow(path, "expiry", stampKey, () => encodeNumber(stampKey, 7))
        yield* withReplica(directory, (replica) => {
          assert.isUndefined(replica.store.expiry)
          assert.deepInclude(expire(replica, 150), { deleted: 150 })
          return save(replica)
        }).pipe(withDisk({ freeBytes: async () => 0 }))
        let commits = 0
        const failing = withDisk({ commit: (run) => ++commits < 2 ? run() : Promise.reject(new Error("no power")) })
        yield* Effect.flip(failing(withReplica(directory, () => Effect.void)))
        assert.isAbove(yield* countRows(path, "expiry"), 1000)
        yield* withReplica(
          directory,
          Effect.fnUntraced(function*(replica) {
            assert.deepInclude(replica.machine.ends, { timedCount: 9850, cachedBytes: 0 })
            assert.deepStrictEqual(yield* findProblems(replica), [])
            assert.deepInclude(expire(replica, 10_000), { deleted: 9850 })
            yield* save(replica)
          })
        )
        assert.strictEqual(yield* countRows(path, "expiry"), 2, "only the stamp and the clock are left")
      }),
    120_000
  )

  it.live("reports its damage", () =>
    Effect.gen(function*() {
      const { directory, key, path } = yield* fill(1)
      const expectDamage = (read: (replica: Replica) => unknown) =>
        withReplica(directory, (replica) => {
          assert.throws(() => read(replica), /index of expiring keys is damaged/)
          return Effect.map(findProblems(replica), (problems) => assert.match(problems.join(), /index of expiring/))
        })
      yield* changeRow(path, "expiry", toOrderKey(null, key), () => null)
      yield* expectDamage((replica) => expire(replica, 1000))
      yield* flipRow(path, "expiry", toPositionKey(key.key, key.revision))
      yield* expectDamage(({ machine }) => machine.ends.timeOf(key.key, key.revision))
      yield* flipRow(path, "expiry", toCountKey(null))
      const { state } = yield* openDirectory({ directory })
      assert.throws(() => [...state.expiry!.countsUnsafe()], /index of expiring keys is damaged/)
    }))
})
