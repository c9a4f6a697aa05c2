/** A client whose calls arrive faster than its leader serves them. */
import { Op, type Txn } from "@distkv/core"
import { assert, it } from "@effect/vitest"
import { findLoadGroup, type LoadGroup } from "../../src/calls/Kinds.ts"
import type { Attempt } from "../../src/calls/Link.ts"
import { Unreachable } from "../../src/calls/Unreachable.ts"
import { Scene } from "./Scene.ts"

interface Start {
  readonly group?: LoadGroup | null
  readonly timeoutMs?: number
  readonly onEnd?: (outcome: string) => void
}

const stepMs = 10

/** The leader serves one call in each step, in order. */
class Traffic {
  readonly scene = new Scene({ a: "leader", b: "follower", c: "follower" })
  readonly queue: Array<{ readonly attempt: Attempt; readonly at: number }> = []
  ends: Array<{ readonly outcome: string; readonly tookMs: number }> = []
  servedPerStep = 1
  latencyMs = 0
  /** The link takes so many calls, and the rest wait unsent. */
  window = Infinity

  start({ group = "set", onEnd, timeoutMs = 5000 }: Start = {}): void {
    const { queue, scene } = this
    const at = scene.time
    scene.chooser.start({
      kind: "keyed",
      needsLeader: true,
      asksAll: false,
      timeoutMs,
      group: group ?? undefined,
      send: (link, attempt) => {
        link.attempts.push(attempt)
        attempt.isSent = true
        if (link.url !== "a") return
        const one = { attempt, at: scene.time }
        attempt.isSent = queue.push(one) <= this.window
        attempt.abandon = () => void (attempt.isSent || queue.splice(queue.indexOf(one), 1))
      },
      done: (failure) => {
        this.ends.push({ outcome: failure?._tag ?? "ok", tookMs: scene.time - at })
        onEnd?.(failure?._tag ?? "ok")
      }
    })
  }

  /** Starts so many calls in each step. Returns the outcomes of the calls that end meanwhile. */
  run(ms: number, arrivals: number, start?: Start): Partial<Record<string, number>> {
    const { queue, scene } = this
    this.ends = []
    for (let step = 1, started = 0; step <= ms / stepMs; step++) {
      for (; started < step * arrivals; started++) this.start(start)
      scene.run(stepMs)
      for (let i = 0; i < this.servedPerStep && queue.length > 0 && queue[0]!.at + this.latencyMs <= scene.time; i++) {
        queue.shift()!.attempt.succeed(null)
        if (queue.length >= this.window) queue[this.window - 1]!.attempt.isSent = true
      }
    }
    return Object.fromEntries(Array.from(Map.groupBy(this.ends, (end) => end.outcome), ([k, all]) => [k, all.length]))
  }

  get longestMs(): number {
    return Math.max(...this.ends.map(({ tookMs }) => tookMs))
  }
}

// fails-with: client-sheds-nothing, shedding-keeps-the-queue-long, copies-calls-of-a-busy-node, shedding-never-ends
it.each([3, 10])("at %i times the capacity, the excess is refused unsent, and the rest stays fast", (factor) => {
  const traffic = new Traffic()
  assert.hasAllKeys(traffic.run(6000, factor), ["ok", "Overloaded"])
  assert.strictEqual(traffic.run(5000, factor)["ok"], 500)
  assert.isBelow(traffic.longestMs, 1000)
  assert.hasAllKeys(traffic.scene.countAttempts(), ["a"])
  traffic.run(3000, 0.5)
  assert.hasAllKeys(traffic.run(10, 400), ["ok"])
  assert.deepStrictEqual(traffic.run(5000, 0), { ok: 399 })
})

// fails-with: sends-calls-that-waited-too-long, client-has-no-window
it("calls that were admitted before the overload was known are not sent at their last moment", () => {
  for (const [factor, window] of [[12, Infinity], [20, 200]] as const) {
    const traffic = Object.assign(new Traffic(), { window })
    assert.hasAllKeys(traffic.run(8000, factor), ["ok", "Overloaded"])
    assert.isBelow(traffic.longestMs, 4000)
  }
})

it("other kinds of call, releases and patient callers are still served", () => {
  const traffic = new Traffic()
  const outcomes: Array<string> = []
  traffic.run(6000, 10)
  for (const start of [{ group: "get" }, { group: null }, { timeoutMs: 20_000 }] as const) {
    for (let i = 0; i < 20; i++) traffic.start({ ...start, onEnd: (outcome) => outcomes.push(outcome) })
  }
  traffic.run(3000, 10)
  assert.deepStrictEqual(outcomes, Array.from({ length: 60 }, () => "ok"))
})

// fails-with: sheds-a-steady-queue
it("callers that wait for their answers are not refused, although they need most of their timeout", () => {
  const traffic = new Traffic()
  const repeat = (): void => traffic.start({ onEnd: repeat })
  for (let i = 0; i < 480; i++) repeat()
  assert.deepStrictEqual(traffic.run(10_000, 0), { ok: 1000 })
})

// fails-with: sheds-in-an-outage
it("nor are the calls that pile up in an outage, although the queue had been growing", () => {
  const traffic = new Traffic()
  traffic.run(1000, 1.5)
  traffic.servedPerStep = 0
  assert.deepStrictEqual(traffic.run(3000, 3), {})
  traffic.servedPerStep = 100
  assert.hasAllKeys(traffic.run(1000, 3), ["ok"])
})

// fails-with: window-splits-a-burst
it("a burst behind late calls leaves at once, since a slow disk takes it in one commit", () => {
  const traffic = Object.assign(new Traffic(), { servedPerStep: Infinity })
  traffic.run(50, 1)
  Object.assign(traffic, { latencyMs: 1500 }).run(500, 1)
  traffic.run(10, 2000)
  assert.deepStrictEqual(traffic.run(4000, 0), { ok: 2050 })
})

it("calls that wait for something else do not keep the window closed", () => {
  const traffic = new Traffic()
  traffic.run(50, 1)
  traffic.servedPerStep = 0
  traffic.run(10, 100, { timeoutMs: 60_000 })
  traffic.run(1000, 0)
  traffic.queue.length = 0
  traffic.servedPerStep = 100
  assert.deepStrictEqual(traffic.run(500, 1), { ok: 50 })
})

it("a revocation does not overtake the writes that wait in the client", () => {
  const traffic = new Traffic()
  let earlier = 0
  traffic.run(500, 5)
  for (let i = 0; i < 10; i++) traffic.start({ onEnd: () => earlier++ })
  const seen: Array<readonly [string, number]> = []
  traffic.start({ group: null, onEnd: (outcome) => seen.push([outcome, earlier]) })
  traffic.run(4000, 0)
  assert.deepStrictEqual(seen, [["ok", 10]])
})

// fails-with: takes-latency-for-overload
it.each(
  [
    { before: [0, 0], after: [2, 1500] },
    { before: [0.2, 1000], after: [2, 1000] },
    { before: [2, 0], after: [2, 1500] }
  ] as const
)("slow answers are no overload: arrivals and latency go from $before to $after", ({ after, before }) => {
  const traffic = Object.assign(new Traffic(), { servedPerStep: Infinity })
  traffic.latencyMs = before[1]
  traffic.run(5000, before[0])
  traffic.latencyMs = after[1]
  assert.hasAllKeys(traffic.run(15_000, after[0]), ["ok"])
  assert.isBelow(traffic.longestMs, after[1] + 100)
})

it("the calls of a long outage do not blame the client's load", () => {
  const traffic = new Traffic()
  traffic.run(1000, 0.5)
  traffic.servedPerStep = 0
  assert.hasAllKeys(traffic.run(12_000, 0.5), ["OutcomeUnknown"])
})

it("stale reads are counted apart from those that need a leader", () => {
  const options = [{ consistency: "stale" }, undefined] as const
  const groups = options.map((options) => findLoadGroup({ name: "get", args: ["k"], options }))
  assert.deepStrictEqual(groups, ["stale", "get"])
})

it("behind a slow link, shedding does not lower the rate ever further", () => {
  const traffic = new Traffic()
  traffic.latencyMs = 1000
  traffic.run(10_000, 3)
  assert.isAbove(traffic.run(10_000, 3)["ok"]!, 500)
})

// fails-with: refuses-without-a-pause
it("callers that retry at once are all served after the arrivals have dropped", () => {
  const traffic = new Traffic()
  let served = 0
  const onEnd = (outcome: string): void => outcome === "ok" ? void served++ : traffic.start({ onEnd })
  traffic.run(2000, 6, { onEnd })
  traffic.run(11_000, 0)
  assert.strictEqual(served, 1200)
})

it("closing answers the refusals that were delayed", () => {
  const traffic = new Traffic()
  let answered = 0
  traffic.run(2000, 10)
  for (let i = 0; i < 500; i++) traffic.start({ onEnd: () => answered++ })
  assert.isBelow(answered, 500)
  traffic.scene.chooser.close()
  assert.strictEqual(answered, 500)
})

it("a txn that only deletes is never shed", () => {
  const txns: ReadonlyArray<Txn> = [{ then: [Op.delete("k")] }, { else: [Op.set("k", "v")] }, { then: [Op.get("k")] }]
  const groups = txns.map((txn) => findLoadGroup({ name: "txn", args: [txn], options: undefined }))
  assert.deepStrictEqual(groups, [undefined, "txn", "getMany"])
})

// fails-with: standing-queue-removes-the-window, timeouts-open-the-window
it("the window still applies in an overload that follows a standing queue, when the leader slows down", () => {
  const traffic = Object.assign(new Traffic(), { servedPerStep: 4 })
  traffic.run(10, 440)
  traffic.run(6000, 4)
  traffic.run(6000, 12)
  traffic.servedPerStep = 1
  traffic.run(12_000, 12)
  assert.hasAllKeys(traffic.run(5000, 12), ["ok", "Overloaded"])
  assert.isBelow(traffic.queue.length * stepMs, 3000)
})

// fails-with: copies-calls-of-a-pausing-leader
it("no call is copied to the followers while an overloaded leader pauses its writes, but answers probes", () => {
  const traffic = new Traffic()
  traffic.run(6000, 3)
  traffic.servedPerStep = 0
  traffic.run(3500, 3)
  assert.hasAllKeys(traffic.scene.countAttempts(), ["a"])
  traffic.run(8000, 3)
  assert.containsAllKeys(traffic.scene.countAttempts(), ["b"])
})

/** The leader has been silent for two seconds, amid an overload. */
const stallLeader = (): Traffic => {
  const traffic = Object.assign(new Traffic(), { servedPerStep: 10 })
  traffic.run(6000, 30)
  traffic.servedPerStep = 0
  traffic.scene.link("a").role = null
  traffic.run(2000, 30)
  return traffic
}

const countCopies = ({ scene }: Traffic): number => scene.link("b").attempts.length + scene.link("c").attempts.length

// fails-with: copies-calls-of-a-stalled-leader, stalled-leader-is-never-replaced
it("only a few calls go to other nodes while an overloaded leader is silent, until one of them is served", () => {
  const traffic = stallLeader()
  assert.isAbove(traffic.queue.length, 500)
  assert.isBelow(countCopies(traffic), 60)
  traffic.scene.link("b").attempts.at(-1)!.succeed(null)
  traffic.run(20, 0)
  assert.isAbove(countCopies(traffic), 500)
})

// fails-with: trials-ignore-a-new-leader
it("all calls go to a node that reports that it has replaced a silent leader", () => {
  const traffic = stallLeader()
  const successor = traffic.scene.link("b")
  successor.role = "leader"
  successor.listener.reported("leader", traffic.scene.clusterId)
  traffic.run(20, 0)
  assert.isAbove(successor.attempts.length, 500)
})

// fails-with: stall-holds-back-renewals
it("renewals go to another node at once while an overloaded leader is silent", () => {
  const traffic = stallLeader()
  const before = countCopies(traffic)
  for (let i = 0; i < 10; i++) traffic.scene.start("read")
  assert.strictEqual(countCopies(traffic), before + 10)
})

// fails-with: takes-a-dead-leader-for-stalled
it("all calls go to another node once the connection to an overloaded leader is lost", () => {
  const traffic = stallLeader()
  traffic.scene.link("a").listener.lost(new Unreachable({ message: "reset" }))
  traffic.run(20, 0)
  assert.isAbove(countCopies(traffic), 500)
})
