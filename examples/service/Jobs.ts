/** The background work on each new link: a scan for malware, and then a preview. Each has its own Layer. */
import { JobQueue, Op } from "distkv"
import { Config, Context, Duration, Effect, Layer, Schema } from "effect"

/** Stands for slow work, such as a call of another service. It takes `JOB_TIME`. */
const perform = Effect.fnUntraced(function*(work: string) {
  yield* Effect.log(`${work} begins`)
  yield* Effect.sleep(yield* Config.withDefault(Config.Duration("JOB_TIME"), Duration.seconds(2)))
  yield* Effect.log(`${work} is done`)
})

const limits = { concurrency: 100, timeout: "1 minute" } as const

class Previews extends Context.Service<Previews, JobQueue<string>>()("Previews") {
  static readonly layer = Layer.effect(this)(Effect.gen(function*() {
    const previews = yield* JobQueue.make("previews", Schema.String)
    yield* previews.work(
      Effect.fnUntraced(function*({ commit, data: name }) {
        yield* perform(`the preview of ${JSON.stringify(name)}`)
        commit(Op.set(`previews/${name}`, "ready"))
      }),
      limits
    )
    return previews
  }))
}

export class Scans extends Context.Service<Scans, JobQueue<string>>()("Scans") {
  static readonly layer = Layer.effect(this)(Effect.gen(function*() {
    const previews = yield* Previews
    const scans = yield* JobQueue.make("scans", Schema.String)
    yield* scans.work(
      Effect.fnUntraced(function*({ commit, data: name }) {
        yield* perform(`the scan of ${JSON.stringify(name)}`)
        // The next job is added together with this one's completion, exactly once.
        commit(...yield* previews.ops(name))
      }),
      limits
    )
    return scans
  })).pipe(Layer.provide(Previews.layer))
}
