import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Option, Tracer } from "effect"
import { inspect } from "node:util"
import { DistKv } from "../../src/DistKv.ts"

const set = Effect.flatMap(DistKv, (kv) => kv.set("secret-key", "secret-value", { ifRevision: 0 }))

/** Three nodes with one tracer, which keeps its spans. */
const traced = (options: SimClusterOptions = {}, sampled = true) => {
  const spans: Array<Tracer.Span> = []
  const tracer = Tracer.make({
    span: (given) => {
      const span = new Tracer.NativeSpan({ ...given, sampled: sampled && given.sampled })
      spans.push(span)
      return span
    }
  })
  const cluster = SimCluster.make({ tracer, ...options })
  cluster.start()
  const leader = cluster.leader()!
  const follower = cluster.ids.find((id) => id !== leader)!
  /** Lines `name node outcome`, with children indented. A span that has not ended has no outcome. */
  const tree = (parent?: string): ReadonlyArray<string> =>
    spans.filter((span) => Option.getOrUndefined(span.parent)?.spanId === parent).flatMap((span) => [
      [span.name, span.attributes.get("distkv.node.id"), span.attributes.get("distkv.outcome")].join(" ").trim(),
      ...tree(span.spanId).map((line) => `  ${line}`)
    ])
  const run = <A, E>(id: string, call: Effect.Effect<A, E, DistKv>): void => {
    cluster.exit(id, Effect.withTracer(call, tracer))
    cluster.run(200)
  }
  return { cluster, leader, follower, spans, tracer, tree, run }
}

describe("traces", () => {
  it("follow a write from its caller through the leader's log and commit", () => {
    const { follower, leader, run, spans, tree } = traced()
    run(follower, Effect.withSpan(set, "checkout"))
    assert.deepStrictEqual(tree().slice(0, 7), [
      "checkout",
      `  distkv.write ${follower} ok`,
      `    distkv.forward ${follower} ok`,
      `      distkv.propose ${leader} ok`,
      `        distkv.log ${leader} ok`,
      `        distkv.commit ${leader} ok`,
      `        distkv.apply ${leader} ok`
    ])
    assert.strictEqual(new Set(spans.map(({ traceId }) => traceId)).size, 1)
  })

  it("show a leader's disk that confirms after the commit", () => {
    const { cluster, leader, tracer, tree } = traced()
    const { logDevice } = cluster.node(leader).disk
    logDevice.hang()
    cluster.call(leader, Effect.withTracer(set, tracer))
    assert.includeMembers([...tree()], ["  distkv.log", `  distkv.commit ${leader} ok`])
    logDevice.resume()
    cluster.run(200)
    assert.include(tree(), `  distkv.log ${leader} ok`)
  })

  it("need a tracer only in the calling fiber", () => {
    const { follower, run, tree } = traced({ tracer: undefined })
    run(follower, set)
    assert.deepStrictEqual(tree().slice(0, 2), [`distkv.write ${follower} ok`, `  distkv.forward ${follower} ok`])
  })

  it("show each attempt when the leader is lost", () => {
    const { cluster, follower, leader, run, spans, tree } = traced()
    run(follower, Effect.withTracerEnabled(set, false))
    assert.isEmpty(spans)
    cluster.pause(leader)
    run(follower, set)
    assert.deepStrictEqual(tree().slice(0, 2), [
      `distkv.write ${follower} CompareFailed`,
      `  distkv.forward ${follower} Retried`
    ])
    assert.match(tree().join(), /distkv.commit n\d ok/)
  })

  it("do not report a replaced entry as committed", () => {
    const { cluster, leader, spans, tracer, tree } = traced()
    cluster.isolate(leader)
    const fiber = cluster.fork(leader, Effect.withTracer(set, tracer))
    cluster.until("another leader", () => cluster.leader() !== leader && cluster.leaderServes())
    cluster.converge()
    cluster.until("the write", () => fiber.pollUnsafe() !== undefined)
    cluster.run(200)
    assert.includeMembers([...tree()], [`  distkv.commit ${leader} Replaced`, `  distkv.forward ${leader} ok`])
    assert.isTrue(spans.every(({ status }) => status._tag === "Ended"))
  })

  it("name outcomes, and contain no keys or values", () => {
    const { cluster, leader, run, spans, tree } = traced()
    run(leader, Effect.andThen(set, set))
    run(leader, Effect.flatMap(DistKv, (kv) => Effect.andThen(kv.get("secret-key"), kv.get("secret-absent"))))
    cluster.isolate(leader)
    run(leader, set)
    assert.deepStrictEqual(
      tree().filter((line) => !line.startsWith(" ")).map((line) => line.split(" ")[2]),
      ["ok", "CompareFailed", "ok", "KeyNotFound", "OutcomeUnknown"]
    )
    const failed = spans.filter(({ status }) => status._tag === "Ended" && status.exit._tag === "Failure")
    assert.deepStrictEqual(failed.map(({ name }) => name), ["distkv.write", "distkv.commit"])
    assert.notMatch(inspect(spans, { depth: null }), /secret|Uint8Array/)
  })

  it("leave a run unchanged, byte for byte, if they are not sampled", () => {
    const unsampled = traced({}, false)
    unsampled.run(unsampled.follower, set)
    const { cluster, follower } = traced({ tracer: undefined })
    cluster.call(follower, set)
    cluster.run(200)
    assert.strictEqual(unsampled.cluster.world.timeline.hash, cluster.world.timeline.hash)
    assert.lengthOf(unsampled.spans, 1)
  })

  it("make no spans without a tracer", () => {
    const { cluster, follower } = traced({ tracer: undefined })
    const span = vi.spyOn(Tracer.nativeTracer, "span")
    cluster.call(follower, set)
    const made = span.mock.calls.length
    span.mockRestore()
    assert.strictEqual(made, 0)
  })
})
