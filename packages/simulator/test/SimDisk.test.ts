/** The simulated disk's record of earlier content and damage, on which the invariants rely. */
import type { Key, LogEntry, LogIndex, NodeId, Term } from "@distkv/core"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { putEntry } from "../src/calls.ts"
import { Coverage } from "../src/Coverage.ts"
import { meta } from "../src/laws/StateSamples.ts"
import { identityOf } from "../src/world/Founding.ts"
import { type DiskObserver, SimDisk } from "../src/world/SimDisk.ts"
import { SimWorld } from "../src/world/SimWorld.ts"
import { SnapshotLedger } from "../src/world/SnapshotLedger.ts"

const node = "n1" as NodeId

const diskWith = (...entries: ReadonlyArray<LogEntry>) => {
  const world = new SimWorld({ seed: 1 })
  const disk = new SimDisk(world, node)
  const fill = (log: ReadonlyArray<LogEntry>) =>
    disk.prepare(identityOf(node), { term: 3 as Term, votedFor: null }, log)
  fill(entries)
  return { world, disk, fill, acknowledged: (index: number) => disk.acknowledgedTermAt(index as LogIndex) }
}

/** Records the violations of nodes. */
const observerOf = (broken: Array<string>): DiskObserver => ({
  hardState: () => {},
  written: () => {},
  snapshots: new SnapshotLedger(new Coverage()),
  happened: () => {},
  broken: (invariant) => void broken.push(invariant)
})

describe("the simulated disk", () => {
  it("remembers its content before each wipe", () => {
    const { acknowledged, disk, fill } = diskWith(putEntry(1, 1, "a"), putEntry(1, 2, "b"), putEntry(2, 3, "c"))
    disk.wipe()
    assert.strictEqual(acknowledged(3), 2)
    fill([putEntry(1, 1, "a")])
    disk.wipe()
    assert.deepStrictEqual([1, 2, 3, 4].map(acknowledged), [1, 1, 2, undefined])
  })

  it("prefers its current content to earlier content", () => {
    const { acknowledged, disk, fill } = diskWith(putEntry(1, 1, "a"), putEntry(1, 2, "b"))
    disk.wipe()
    fill([putEntry(1, 1, "a"), putEntry(3, 2, "c")])
    assert.strictEqual(acknowledged(2), 3)
  })

  it("is intact again after a damaged record was replaced", () => {
    const { disk, world } = diskWith(putEntry(1, 1, "a"), putEntry(1, 2, "b"), putEntry(1, 3, "c"))
    const { log } = disk.attach(world.host("n1"))
    const replace = (entry: LogEntry) => {
      world.runEffect(log.write({ hardState: null, entries: [entry] }), 60_000)
      return disk.isRotten
    }
    disk.flipBit(2 as LogIndex, 400)
    assert.isTrue(disk.isRotten)
    assert.isTrue(replace(putEntry(3, 3, "d")), "the damaged record is still there")
    assert.isFalse(replace(putEntry(3, 2, "e")))
  })

  it("stays lost after its removal, even if a pending write replaces the damaged record", () => {
    for (const isGone of [false, true]) {
      const { disk, world } = diskWith(putEntry(1, 1, "a"), putEntry(1, 2, "b"))
      const host = world.host("n1")
      const { log } = disk.attach(host)
      disk.isLost = true
      disk.flipBit(2 as LogIndex, 400)
      disk.logDevice.faults.onCrash = "all"
      host.fork(log.write({ hardState: null, entries: [putEntry(3, 2, "c")] }))
      disk.isGone = isGone
      disk.crash()
      assert.strictEqual(disk.termAt(2 as LogIndex), 3)
      assert.strictEqual(disk.isLost, isGone)
    }
  })

  it("prevents the start of a node with a damaged hard state, until the disk is replaced", () => {
    const { disk, world } = diskWith(putEntry(1, 1, "a"))
    const recovered = () => world.runEffect(disk.attach(world.host("n1")).log.recover, 1000)
    disk.damaged = "hard state"
    assert.isTrue(Exit.isFailure(recovered()!))
    disk.wipe()
    assert.isTrue(Exit.isSuccess(recovered()!))
  })

  it("reports a process that continues after reading a damaged row, but not one that has stopped", () => {
    const broken: Array<string> = []
    const world = new SimWorld({ seed: 1 })
    const disk = new SimDisk(world, node, observerOf(broken))
    const read = () => {
      const host = world.host("n1")
      const { state } = disk.attach(host)
      assert.throws(() => state.getUnsafe("a" as Key), "checksum")
      return host
    }
    disk.state.flipRow("a" as Key)
    read().crash()
    world.run(60_000)
    assert.deepStrictEqual(broken, [])
    read()
    world.run(60_000)
    assert.deepStrictEqual(broken, ["D02"])
  })

  it("flips a bit in a piece of a snapshot on request, and then the snapshot is refused", () => {
    const broken: Array<string> = []
    const world = new SimWorld({ seed: 1 })
    const from = new SimDisk(world, node)
    from.state.meta = meta(0)
    const disk = new SimDisk(world, node, observerOf(broken))
    const store = from.attach(world.host("n1")).state
    const { state } = disk.attach(world.host("n2"))
    const take = (which: number | null) => {
      if (which !== null) disk.state.flipNextPiece(which)
      const taking = Effect.gen(function*() {
        const snapshot = yield* store.snapshot(null)
        const incoming = yield* state.receive
        yield* incoming.append(yield* snapshot!.read(0, snapshot!.id.bytes))
        return yield* incoming.prepare
      })
      return Exit.isSuccess(world.runEffect(Effect.scoped(taking), 60_000)!)
    }
    assert.isTrue(take(null))
    for (let bit = 0; bit < 300; bit++) assert.isFalse(take(bit + (bit % 8) * 2 ** 29), `bit ${bit}`)
    assert.isTrue(take(null))
    assert.deepStrictEqual(broken, [])
  })
})
