/** A simulated cluster with a queue of numbers. Each completed job commits the key `done/<number>`. */
import { DistKv, Op } from "@distkv/core"
import { SimCluster, type SimClusterOptions } from "@distkv/simulator"
import { assert } from "@effect/vitest"
import { Effect, Schema, Stream } from "effect"
import { JobQueue } from "../../src/JobQueue.ts"
import type { Job, QueueOptions, WorkOptions } from "../../src/JobQueueCalls.ts"
import type { RunningWorker } from "../../src/worker/Worker.ts"

export interface Run {
  readonly node: string
  readonly data: number
  readonly attempt: number
  readonly start: number
  end: number
}

export class Shop {
  readonly cluster: SimCluster
  readonly runs: Array<Run> = []
  /** The worker that was started last. */
  worker: RunningWorker | null = null
  /** Changes the store that later calls and workers get. */
  adapt = (kv: DistKv["Service"]): DistKv["Service"] => kv
  private readonly options: QueueOptions

  constructor(options: QueueOptions = {}, world: SimClusterOptions = {}) {
    this.options = options
    this.cluster = SimCluster.make(world)
    this.cluster.start()
  }

  use<A, E, R>(f: (queue: JobQueue<number>, kv: DistKv["Service"]) => Effect.Effect<A, E, R>, name = "q") {
    const both = Effect.all([JobQueue.make(name, Schema.Int, this.options), DistKv])
    return Effect.flatMap(Effect.updateService(both, DistKv, this.adapt), ([queue, kv]) => f(queue, kv))
  }

  call<A, E>(f: (queue: JobQueue<number>, kv: DistKv["Service"]) => Effect.Effect<A, E>, name?: string): A {
    this.cluster.until("a leader", () => this.cluster.leaderServes())
    return this.cluster.call(this.cluster.leader()!, this.use(f, name))
  }

  add(count: number, first = 0, name?: string): void {
    const jobs = Array.from({ length: count }, (_, n) => ({ data: first + n, id: String(first + n) }))
    this.call((queue) => queue.addMany(jobs), name)
  }

  work(
    node: string,
    body: (job: Job<number>) => Effect.Effect<unknown, unknown>,
    options?: WorkOptions,
    name?: string
  ) {
    const { cluster, runs } = this
    const handle = (job: Job<number>) => {
      const run = { node, data: job.data, attempt: job.attempt, start: cluster.now, end: Infinity }
      runs.push(run)
      job.commit(Op.set(`done/${job.data}`, ""))
      return Effect.ensuring(Effect.suspend(() => body(job)), Effect.sync(() => run.end = cluster.now))
    }
    const worker = this.use((queue) => queue.work(handle, { leaseTtl: 2000, ...options }), name)
    const noted = Effect.map(worker, (started) => this.worker = started as RunningWorker)
    return cluster.fork(node, Effect.scoped(Effect.andThen(noted, Effect.never)))
  }

  /** Cuts a node's power, and starts it again without workers. */
  kill(node: string): void {
    this.cluster.crash(node)
    for (const run of this.runs) if (run.node === node) run.end = Math.min(run.end, this.cluster.now)
    this.cluster.restart(node)
  }

  list(prefix: string) {
    return this.call((_, kv) => Stream.runCollect(kv.entries({ prefix })))
  }

  /** Waits until no job is unfinished, and returns the numbers of those that have committed. */
  drain(): ReadonlyArray<number> {
    const end = this.cluster.now + 120_000
    while (this.call((_, kv) => kv.list({ prefix: "queue/q/ready/", limit: 1 })).entries.length > 0) {
      assert.isBelow(this.cluster.now, end, "I123: the queue is drained")
      this.cluster.run(200)
    }
    const done = this.list("done/")
    assert.deepStrictEqual(done.filter(({ version }) => version > 1).map(({ key }) => key), [], "I121: one commit")
    return done.map(({ key }) => Number(key.slice("done/".length)))
  }

  findNeighbours(run: Run): ReadonlyArray<Run> {
    return this.runs.filter((other) => other !== run && other.start < run.end && run.start < other.end)
  }
}
