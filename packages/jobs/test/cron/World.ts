/** Simulated nodes that declare one schedule. Their clocks begin at midnight, and times are seconds since then. */
import { DistKv } from "@distkv/core"
import { textOf } from "@distkv/core/internal"
import { SimCluster } from "@distkv/simulator"
import { Effect, Fiber, Logger } from "effect"
import type { CronSchedule } from "../../src/cron/Controls.ts"
import { CronJob, type CronRun } from "../../src/cron/CronJob.ts"
import type { CronOptions } from "../../src/cron/Options.ts"

const midnight = Date.parse("2026-01-01T00:00Z")

export const startWorld = (nodes = 1) => {
  const cluster = SimCluster.make({ nodes, settings: { electionTimeout: 2000, heartbeat: 600 } })
  cluster.start()
  const runs: Array<number> = []
  const logs: Array<string> = []
  const logger = Logger.layer([Logger.make(({ logLevel, message }) => logs.push(`${logLevel}: ${String(message)}`))])
  const schedules: Array<CronSchedule> = []
  const call = <A, E>(f: (kv: DistKv["Service"]) => Effect.Effect<A, E>): A => cluster.call("n1", DistKv.use(f))
  let wrapped: DistKv["Service"] | null = null
  return {
    call,
    schedules,
    /** Later declarations, which must be on `n1`, use this handle. */
    wrapStore: (wrap: (kv: DistKv["Service"]) => DistKv["Service"]) => void (wrapped = wrap(call(Effect.succeed))),
    readPattern: (): string => JSON.parse(textOf(call((kv) => kv.getMany(["cron/tick"])).entries[0]!.value)).pattern,
    cluster,
    runs,
    logs,
    /** Returns a function that ends the declaration. */
    declare: (
      node: string,
      pattern: string,
      options?: CronOptions,
      body: (run: CronRun) => Effect.Effect<unknown, unknown> = () => Effect.void
    ) => {
      const started = CronJob.start("tick", pattern, (run) => {
        runs.push((run.scheduledAt.epochMilliseconds - midnight) / 1000)
        return body(run)
      }, options).pipe(Effect.map((one) => schedules.push(one)), Effect.updateService(DistKv, (kv) => wrapped ?? kv))
      const fiber = cluster.fork(
        node,
        started.pipe(Effect.andThen(Effect.never), Effect.scoped, Effect.provide(logger))
      )
      cluster.run(200)
      return () => cluster.call(node, Fiber.interrupt(fiber))
    },
    runUntil: (seconds: number) => cluster.run(1000 * seconds - cluster.now),
    jump: (node: string, seconds: number) => cluster.node(node).host!.jumpWallClock(1000 * seconds),
    listKeys: (prefix: string, node = "n1") =>
      cluster.call(node, DistKv.use((kv) => kv.list({ prefix }))).entries.map(({ key }): string => key)
  }
}
