/** How a leader sends snapshots to those who cannot be reached. */
import { assert, describe, it } from "@effect/vitest"
import type { SnapshotId } from "../../../src/domain/Snapshot.ts"
import { Progress } from "../../../src/raft/rules/Progress.ts"
import { SnapshotSending } from "../../../src/raft/snapshots/SnapshotSending.ts"
import { electionTimeout, NodeHarness } from "../NodeHarness.ts"
import { index, term } from "../rules/Logs.ts"
import { node as id } from "../rules/Voters.ts"

const snapshot: SnapshotId = { last: { term: term(2), index: index(10) }, bytes: 3, checksum: 7 }
const alwaysInContact = Number.POSITIVE_INFINITY

describe("a follower that needs a snapshot and cannot be reached", () => {
  it("has it read once a heartbeat, and gets it when it is back", () => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    const progress = new Progress(index(1), alwaysInContact)
    progress.needSnapshot(index(10))
    const sending = new SnapshotSending(harness.node, new Map([[id(3), progress]]))
    harness.snapshot = snapshot
    harness.unreachable.add(id(3))
    const turn = () => {
      const read = harness.asked.length
      sending.flush()
      if (harness.asked.length === read) return
      sending.take({ _tag: "SnapshotRead", to: id(3), id: snapshot, offset: 0, data: new Uint8Array(3) })
    }
    for (let turns = 0; turns < 50; turns++) turn()
    assert.deepStrictEqual(harness.asked, ["read n3 0"])
    sending.retry()
    for (let turns = 0; turns < 50; turns++) turn()
    assert.deepStrictEqual(harness.asked, ["read n3 0", "read n3 0"])
    harness.unreachable.clear()
    sending.retry()
    turn()
    assert.lengthOf(harness.take("SnapshotPiece"), 1)
  })
})

describe("a member that is down", () => {
  it("has no snapshot built until it answers again", () => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    const progress = new Progress(index(1), harness.now - 2 * electionTimeout)
    progress.needSnapshot(index(10))
    const sending = new SnapshotSending(harness.node, new Map([[id(3), progress]]))
    sending.flush()
    assert.deepStrictEqual(harness.asked, [])
    progress.contactAt = harness.now
    sending.flush()
    assert.deepStrictEqual(harness.asked, ["build"])
  })
})

describe("a follower that finds its snapshot damaged", () => {
  const said = (progress: "damaged" | "done") => ({
    _tag: "SnapshotReply" as const,
    term: term(2),
    id: snapshot,
    offset: 0,
    progress
  })

  /** A leader with two followers that need a snapshot, and one that is there to be read. */
  const sendingTo = (...ids: ReadonlyArray<number>) => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    const progress = new Map(ids.map((one) => {
      const needing = new Progress(index(1), alwaysInContact)
      needing.needSnapshot(index(10))
      return [id(one), needing] as const
    }))
    const sending = new SnapshotSending(harness.node, progress)
    harness.snapshot = snapshot
    sending.flush()
    harness.asked.length = 0
    return { harness, sending }
  }

  it("gets one that is built anew, and waits twice as long for it each time", () => {
    const { harness, sending } = sendingTo(3)
    const waits: Array<number> = []
    for (let times = 0; times < 9; times++) {
      harness.snapshot = snapshot
      sending.flush()
      sending.receive(id(3), said("damaged"))
      harness.asked.length = 0
      let waited = 0
      while (!harness.asked.includes("build") && waited < 100) {
        harness.elapse(electionTimeout)
        harness.node.turn.now = harness.now
        sending.flush()
        waited++
      }
      waits.push(waited)
      sending.take({ _tag: "SnapshotBuilt" })
    }
    assert.deepStrictEqual(waits, [1, 2, 4, 8, 16, 32, 64, 64, 64])
  })

  it("gets what seems lost again, less and less often while nothing moves", () => {
    const { harness, sending } = sendingTo(3)
    const [heartbeat, read] = [harness.node.parts.heartbeat, (offset: number) => `read ${id(3)} ${offset}`]
    const data = new Uint8Array(1)
    const beats = (until: number) => {
      const again: Array<number> = []
      for (let beat = 1; beat <= until; beat++) {
        sending.take({ _tag: "SnapshotRead", to: id(3), id: snapshot, offset: 0, data })
        harness.asked.length = 0
        harness.elapse(heartbeat)
        harness.node.turn.now = harness.now
        sending.retry()
        sending.flush()
        if (harness.asked.includes(read(0))) again.push(beat)
      }
      return again
    }
    assert.deepStrictEqual(beats(600), [2, 4, 8, 16, 32, 64, 128, 256, 512])
    sending.receive(id(3), { ...said("done"), progress: "receiving", offset: 1 })
    sending.take({ _tag: "SnapshotRead", to: id(3), id: snapshot, offset: 1, data })
    harness.asked.length = 0
    harness.elapse(2 * heartbeat)
    harness.node.turn.now = harness.now
    sending.retry()
    sending.flush()
    assert.deepStrictEqual(harness.asked, [read(1)])
  })

  it("is asked how far it is while it is silent, and gets what it lacks as soon as it answers", () => {
    const { harness, sending } = sendingTo(3)
    const { heartbeat } = harness.node.parts
    const beat = () => {
      sending.take({ _tag: "SnapshotRead", to: id(3), id: snapshot, offset: 0, data: new Uint8Array(1) })
      harness.take("SnapshotPiece")
      harness.asked.length = 0
      harness.elapse(heartbeat)
      harness.node.turn.now = harness.now
      sending.retry()
      sending.flush()
      return harness.take("SnapshotPiece").map(({ message }) => message.data.length)
    }
    beat()
    // It hears nothing else of its leader: without these it would campaign.
    for (let beats = 0; beats < 40; beats++) assert.deepStrictEqual(beat(), [0])
    sending.receive(id(3), { ...said("done"), progress: "receiving" })
    beat()
    beat()
    assert.deepStrictEqual(harness.asked, [`read ${id(3)} 0`])
  })

  it("is no trouble for another that has begun with the same one", () => {
    const { harness, sending } = sendingTo(2, 3)
    sending.receive(id(3), said("damaged"))
    sending.take({ _tag: "SnapshotRead", to: id(2), id: snapshot, offset: 0, data: new Uint8Array(1) })
    sending.flush()
    assert.deepStrictEqual(harness.take("SnapshotPiece").map(({ to }) => to), [id(2)])
    assert.notInclude(harness.asked, "build")
    harness.elapse(electionTimeout)
    harness.node.turn.now = harness.now
    sending.flush()
    assert.include(harness.asked, "build", "nobody begins with one that was found damaged")
  })

  it("waits the first time again once it has got one", () => {
    const { harness, sending } = sendingTo(3)
    const waitOf = () => {
      sending.receive(id(3), said("damaged"))
      harness.asked.length = 0
      let waited = 0
      for (; !harness.asked.includes("build"); waited++) {
        harness.elapse(electionTimeout)
        harness.node.turn.now = harness.now
        sending.flush()
      }
      sending.take({ _tag: "SnapshotBuilt" })
      sending.flush()
      return waited
    }
    const waits = [waitOf(), waitOf(), waitOf()]
    assert.strictEqual(sending.receive(id(3), said("done")), index(10))
    sending.flush()
    waits.push(waitOf())
    assert.deepStrictEqual(waits, [1, 2, 4, 1])
  })
})

describe("a snapshot that has just been built", () => {
  const built = () => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    const needing = new Progress(index(1), alwaysInContact)
    needing.needSnapshot(index(10))
    const progress = new Map([[id(3), needing]])
    const sending = new SnapshotSending(harness.node, progress)
    sending.flush()
    assert.deepStrictEqual(harness.asked.splice(0), ["build"])
    harness.snapshot = snapshot
    sending.take({ _tag: "SnapshotBuilt" })
    return { harness, progress, sending }
  }

  it("is sent even if a heartbeat is due in the same turn", () => {
    const { harness, sending } = built()
    sending.retry()
    sending.flush()
    assert.deepStrictEqual(harness.asked, ["read n3 0"])
  })

  it("is dropped with the next heartbeat if no follower needs it any more", () => {
    const { harness, progress, sending } = built()
    progress.clear()
    sending.flush()
    assert.deepStrictEqual(harness.asked, [])
    sending.retry()
    sending.flush()
    sending.flush()
    assert.deepStrictEqual(harness.asked, ["drop"])
  })

  it("is dropped if the leadership ends in the same turn", () => {
    const { harness, sending } = built()
    sending.end()
    assert.deepStrictEqual(harness.asked, ["drop"])
  })
})

describe("the window of a snapshot", () => {
  const KiB = 1024
  const large = { ...snapshot, bytes: 2 ** 40 }

  interface Link {
    readonly roundTripMs: (ms: number) => number
    readonly kibPerMs?: (ms: number) => number
    readonly readMs?: number
  }

  /** Sends for 30 s. Tells of the last 10 s: the speed, the most that was in flight, and the longest queue. */
  const send = ({ kibPerMs = () => 1000, readMs = 0, roundTripMs }: Link) => {
    const harness = new NodeHarness({ log: [1] }).lead([2])
    const progress = new Progress(index(1), alwaysInContact)
    progress.needSnapshot(index(10))
    const sending = new SnapshotSending(harness.node, new Map([[id(3), progress]]))
    harness.snapshot = large
    const zeros = new Uint8Array(2048 * KiB)
    const replies: Array<{ readonly at: number; readonly offset: number }> = []
    const seen = { kibPerMs: 0, mostKib: 0, queueMs: 0, copies: 0 }
    let [sent, acknowledged, freeAt, askedAt] = [0, 0, 0, 0]
    for (let ms = 0; ms < 30_000; ms++) {
      harness.node.turn.now = harness.now + ms
      if (ms === 20_000) Object.assign(seen, { kibPerMs: 0, mostKib: 0, queueMs: 0, copies: 0 })
      while (replies.length > 0 && replies[0]!.at <= ms) {
        const { offset } = replies.shift()!
        seen.kibPerMs += (offset - acknowledged) / KiB / 10_000
        acknowledged = offset
        sending.receive(id(3), { _tag: "SnapshotReply", term: term(2), id: large, offset, progress: "receiving" })
      }
      if (ms % harness.node.parts.heartbeat === 0) sending.retry()
      if (harness.asked.length === 0) askedAt = ms
      sending.flush()
      if (harness.asked.length === 0 || ms < askedAt + readMs) continue
      const offset = Number(harness.asked.pop()!.split(" ")[2])
      sending.take({ _tag: "SnapshotRead", to: id(3), id: large, offset, data: zeros.subarray(0, harness.readLength) })
      for (const { message: { data } } of harness.take("SnapshotPiece")) {
        if (data.length === 0) continue
        freeAt = Math.max(freeAt, ms) + data.length / KiB / kibPerMs(ms)
        if (offset === sent) sent += data.length
        else seen.copies++
        replies.push({ at: freeAt + roundTripMs(ms), offset: sent })
        seen.mostKib = Math.max(seen.mostKib, (sent - acknowledged) / KiB)
        seen.queueMs = Math.max(seen.queueMs, freeAt - ms)
      }
    }
    return seen
  }

  it.each([10, 30, 80, 300, 450])("opens fully at a round trip of %i ms, and nothing is sent twice", (ms) => {
    const { copies, kibPerMs, mostKib } = send({ roundTripMs: () => ms })
    assert.deepStrictEqual({ copies, mostKib }, { copies: 0, mostKib: 2048 })
    assert.isAbove(kibPerMs, 0.8 * 2048 / ms)
  })

  it("opens for a busy follower, and on a busy leader", () => {
    assert.isAbove(send({ roundTripMs: (ms) => 120 - ms % 120 }).kibPerMs, 0.5 * 2048 / 120)
    assert.isAbove(send({ roundTripMs: () => 40, readMs: 60 }).kibPerMs, 0.9 * 512 / 60)
    assert.isAbove(send({ roundTripMs: (ms) => 80 + ms * ms % 701, readMs: 200 }).kibPerMs, 0.5 * 512 / 200)
  })

  it("opens again after the route has become longer", () => {
    assert.strictEqual(send({ roundTripMs: (ms) => ms < 3000 ? 2 : 150 }).mostKib, 2048)
  })

  it.each([1, 80])("fills a link that has slowed down, but not its queue, at a round trip of %i ms", (ms) => {
    const { kibPerMs, queueMs } = send({ roundTripMs: () => ms, kibPerMs: (at) => at < 3000 ? 100 : 4 })
    assert.isAbove(kibPerMs, 3.6)
    assert.isBelow(queueMs, 100, "50 ms and the rounding to whole pieces; the widest window would take over 400")
  })

  it("stays narrow on a slow link", () => {
    assert.isAtMost(send({ roundTripMs: () => 1, kibPerMs: () => 0.5 }).mostKib, 160)
  })
})
