import { assert, describe, it } from "@effect/vitest"
import { NoLeader } from "../../../src/DistKvError.ts"
import type { LogIndex, Revision } from "../../../src/domain/Position.ts"
import { type PendingRead, PendingReads, type ReadSettlement } from "../../../src/raft/reads/PendingReads.ts"
import { MemberSession } from "../../../src/raft/writes/MemberSession.ts"
import { pendingWrite } from "../../../src/raft/writes/PendingWrite.ts"
import { PendingWrites } from "../../../src/raft/writes/PendingWrites.ts"
import { put } from "../Entries.ts"

const error = new NoLeader({ message: "there is none" })

describe("a request that was settled", () => {
  it("releases the caller of a write, which is told once", () => {
    const writes = new PendingWrites(new MemberSession(1), 1)
    const told: Array<string> = []
    const settle = ({ _tag }: { readonly _tag: string }) => void told.push(_tag)
    const write = pendingWrite({ record: new Uint8Array(64), deadline: 100, origin: null, hops: 0, settle })
    writes.admit(write)
    writes.refuse(write, error)
    assert.deepStrictEqual(told, [])
    writes.release()
    assert.notStrictEqual(write.settle, settle)
    writes.refuse(write, error)
    writes.release()
    assert.deepStrictEqual(told, ["Failed"])
  })

  it("releases the caller of a read, which is told once", () => {
    const reads = new PendingReads()
    let told = 0
    const settle = () => void told++
    const read: PendingRead = {
      deadline: 100,
      minRevision: 0 as Revision,
      settle,
      local: false,
      readIndex: null,
      settled: false
    }
    reads.admit(read)
    reads.settle(read, error)
    reads.release(true)
    assert.notStrictEqual(read.settle, settle)
    reads.settle(read, error)
    reads.release(true)
    assert.strictEqual(told, 1)
  })
})

describe("logged writes", () => {
  it("are each told of their own entry, also if thousands wait", () => {
    const writes = new PendingWrites(new MemberSession(1), 1)
    const entries = Array.from({ length: 10_000 }, (_, i) => put(1, i + 1))
    const told: Array<number> = []
    for (const { index, record, term } of entries) {
      const settle = () => void told.push(index)
      const write = pendingWrite({ record, deadline: 100, origin: null, hops: 0, settle })
      writes.admit(write)
      writes.log(write, index, term)
    }
    for (const entry of entries) {
      writes.applied(entry, { _tag: "Put", revision: 1 as Revision, created: false, previous: null })
    }
    writes.release()
    assert.deepStrictEqual(told, entries.map(({ index }) => index))
    assert.strictEqual(writes.places, 0)
  })
})

describe("reads that may be served", () => {
  /** So many of them, each of which looks at `bytes`; `told` is how each ended. */
  const reading = (many: number, bytes: number, onServed = () => {}) => {
    const reads = new PendingReads()
    const told: Array<string> = []
    for (let i = 0; i < many; i++) {
      const settle = (settlement: ReadSettlement) => {
        told.push(settlement?._tag ?? "served")
        if (settlement !== null) return
        reads.looked(bytes)
        onServed()
      }
      const read = { deadline: 100, minRevision: 0 as Revision, settle, local: true, readIndex: null, settled: false }
      reads.admit(read)
      reads.wait(read)
    }
    reads.serve(0 as LogIndex, 0 as Revision)
    return { reads, told }
  }

  // scenario: H06
  // fails-with: looks-at-all-pages-at-once
  it("look at a few mebibytes in one turn, and in the next at more", () => {
    const { reads, told } = reading(5, 2 * 1024 * 1024)
    assert.isTrue(reads.release(true))
    assert.lengthOf(told, 2)
    assert.isTrue(reads.release(true))
    assert.isFalse(reads.release(true))
    assert.lengthOf(told, 5)
  })

  /** Adds a read that looks at a whole turn's worth of bytes, in each of its steps. */
  const addHeavy = (reads: PendingReads, share: object, steps: number, onStep: (isLast: boolean) => void) => {
    const settle = () => {
      reads.looked(4 * 1024 * 1024)
      onStep(--steps === 0)
      if (steps > 0) reads.again(read, settle)
    }
    const read = {
      deadline: 100,
      minRevision: 0 as Revision,
      settle,
      local: true,
      readIndex: null,
      settled: false,
      share
    }
    reads.admit(read)
    reads.confirm(read, 0 as LogIndex)
    reads.serve(0 as LogIndex, 0 as Revision)
  }

  // fails-with: serves-shares-in-order-of-arrival
  it("take turns by credential, however many one of them has", () => {
    const reads = new PendingReads()
    const told: Array<string> = []
    for (const [name, count] of [["a", 5], ["b", 2], ["c", 1]] as const) {
      const share = {}
      for (let i = 0; i < count; i++) addHeavy(reads, share, 1, () => told.push(name))
    }
    while (reads.release(true));
    assert.strictEqual(told.join(""), "abcabaaa")
  })

  // fails-with: begins-all-long-reads
  it("are not all begun before the first is finished", () => {
    const reads = new PendingReads()
    const share = {}
    const unfinished = new Set<number>()
    let most = 0
    for (let i = 0; i < 100; i++) {
      addHeavy(reads, share, 3, (isLast) => {
        if (isLast) unfinished.delete(i)
        else most = Math.max(most, unfinished.add(i).size)
      })
    }
    while (reads.release(true));
    assert.deepStrictEqual([most, unfinished.size, reads.count], [8, 0, 0])
  })

  // fails-with: begun-reads-starve-a-credential
  it("of a third credential get a turn between the long reads of two others", () => {
    const reads = new PendingReads()
    const [a, b] = [{}, {}]
    for (let i = 0; i < 10; i++) addHeavy(reads, i % 2 === 0 ? a : b, 100, () => {})
    for (let i = 0; i < 20; i++) reads.release(true)
    let isServed = false
    addHeavy(reads, {}, 1, () => void (isServed = true))
    for (let i = 0; i < 3; i++) reads.release(true)
    assert.isTrue(isServed)
  })

  it("wait while a snapshot takes the place of the state; what has failed is told", () => {
    const { reads, told } = reading(2, 1)
    const late = { deadline: 1, minRevision: 9 as Revision, local: true, readIndex: null, settled: false }
    reads.admit({ ...late, settle: (settlement) => void told.push(settlement?._tag ?? "served") })
    reads.expire(50, false)
    assert.isFalse(reads.release(false))
    assert.deepStrictEqual(told, ["DeadlineExceeded"])
    assert.isFalse(reads.release(true))
    assert.deepStrictEqual(told, ["DeadlineExceeded", "served", "served"])
  })

  it("have a deadline until it is their turn", () => {
    const { reads, told } = reading(2, 1)
    reads.release(false)
    reads.expire(200, false)
    reads.release(true)
    assert.deepStrictEqual(told, ["DeadlineExceeded", "DeadlineExceeded"])
  })

  it("are all told if one of them ends the node", () => {
    const { reads, told } = reading(3, 5 * 1024 * 1024, () => reads.settleAll(error))
    assert.isFalse(reads.release(true))
    assert.deepStrictEqual(told, ["served", "NoLeader", "NoLeader"])
  })

  it("are told why if the node stops before their turn", () => {
    const { reads, told } = reading(2, 1)
    reads.settleAll(error)
    assert.isFalse(reads.release(false))
    assert.deepStrictEqual(told, ["NoLeader", "NoLeader"])
  })
})
