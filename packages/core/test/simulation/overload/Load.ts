/** Calls that arrive at a given rate, whether or not the earlier ones have been answered. */
import { Collection, DistKv, Transaction } from "@distkv/core"
import { SimCluster } from "@distkv/simulator"
import { defaultTiming, followersOf, leaderOf, tagOf } from "@distkv/simulator/internal/calls"
import { assert } from "@effect/vitest"
import { Effect, Random, Schema, SchemaGetter } from "effect"
import { readNumber } from "../../transactions/Bank.ts"

export type Call = Effect.Effect<unknown, unknown, DistKv>

/** A call that works for `workMs` and gives up after `limitMs`. */
type MakeCall = (workMs: number, limitMs: number) => Call

const holdLock = (permits: number): MakeCall => (workMs, wait) =>
  DistKv.use((kv) => kv.withLock("shop", { permits, wait })(Effect.sleep(workMs)))

export const calls = {
  transaction: (workMs, timeout) =>
    Transaction.run(
      Effect.fnUntraced(function*(tx) {
        const sold = yield* readNumber(tx, "sold")
        yield* Effect.sleep(workMs)
        yield* tx.set("sold", String(sold + 1))
      }),
      { timeout }
    ),
  /** Lists the last order, and appends one with a key that no rival writes. */
  listing: (workMs, timeout) =>
    Transaction.run(
      Effect.fnUntraced(function*(tx) {
        const { entries: [last] } = yield* tx.list({ prefix: "sold/", reverse: true, limit: 1 })
        const sold = String(Number(last?.key.split("/")[1] ?? 0) + 1)
        yield* Effect.sleep(workMs)
        yield* tx.set(`sold/${sold.padStart(6, "0")}/${yield* Random.nextInt}`, sold)
      }),
      { timeout }
    ),
  /** The work is that of an asynchronous schema. */
  update: (workMs, timeout) => {
    const check = SchemaGetter.checkEffect<number>(() => Effect.as(Effect.sleep(workMs), true))
    const schema = Schema.Int.pipe(Schema.decode({ decode: SchemaGetter.passthrough(), encode: check }))
    return Effect.flatMap(
      Collection.make("sold/", workMs === 0 ? Schema.Int : schema),
      (numbers) => numbers.update("count", (sold) => sold + 1, { initial: 0, timeout })
    )
  },
  lock: holdLock(1),
  semaphore: holdLock(5)
} satisfies Record<string, MakeCall>

interface End {
  readonly tag: string
  /** Milliseconds since the first arrival. */
  readonly at: number
  readonly tookMs: number
}

export class Load {
  readonly cluster: SimCluster
  /** The nodes that get calls. The leader is the third. */
  readonly nodes: ReadonlyArray<string>

  constructor(linkMs: number, nodes: number) {
    const cluster = this.cluster = SimCluster.make({ settings: defaultTiming })
    // These read the whole store again and again, which takes long with long queues.
    for (const id of ["I37", "I46"] as const) cluster.view.omit(id)
    const leader = leaderOf(cluster)
    Object.assign(cluster.network.faults, { minDelayMs: linkMs, meanDelayMs: 0.1 })
    this.nodes = [...followersOf(cluster), leader].slice(0, nodes)
  }

  /** The successes per millisecond of callers that wait for their answers. */
  measureCapacity(call: Call, callersPerNode: number, count: number): number {
    const { cluster, nodes } = this
    // The first call of a node also opens its session.
    for (const id of nodes) cluster.call(id, call)
    let done = 0
    const caller = Effect.whileLoop({ while: () => done < count, body: () => call, step: () => void done++ })
    const began = cluster.now
    const fibers = nodes.flatMap((id) => Array.from({ length: callersPerNode }, () => cluster.fork(id, caller)))
    cluster.until("all answers", () => fibers.every((fiber) => fiber.pollUnsafe() !== undefined), 600_000)
    for (const fiber of fibers) assert.strictEqual(tagOf(fiber.pollUnsafe()!), "success")
    return done / (cluster.now - began)
  }

  /** Starts calls for `ms`, and returns how each has ended. */
  offer(call: Call, perMs: number, ms: number): ReadonlyArray<End> {
    const { cluster, nodes } = this
    const random = cluster.world.random.fork("arrivals")
    const began = cluster.now
    const ends: Array<End> = []
    let count = 0
    for (; cluster.now < began + ms; cluster.run(random.between(0.5, 1.5) / perMs)) {
      const since = cluster.now
      cluster.fork(nodes[count++ % nodes.length]!, call).addObserver((exit) => {
        ends.push({ tag: tagOf(exit), at: cluster.now - began, tookMs: cluster.now - since })
      })
    }
    cluster.until("all answers", () => ends.length === count, 60_000)
    return ends
  }

  /** The number that the transactions or updates have reached. */
  readSold(): number {
    const read = DistKv.use((kv) => kv.list({ prefix: "sold", reverse: true, limit: 1 }))
    return Number(new TextDecoder().decode(this.cluster.call(this.nodes[0]!, read).entries[0]?.value))
  }
}
