/** A job of Effect's `JobQueue` that was added in a span, so that it has a `traceparent`. */
import { JobQueue } from "@distkv/jobs"
import { Deferred, Effect, Schema, Tracer } from "effect"
import assert from "node:assert/strict"
import { readText, type Subject } from "../Subject.ts"

const withTracer = Effect.withTracer(Tracer.make({ span: (options) => new Tracer.NativeSpan(options) }))

export const subject: Subject = {
  write: ({ run }, part) =>
    run(withTracer(Effect.gen(function*() {
      const queue = yield* JobQueue.make(`traced-${part}`, Schema.String)
      yield* Effect.withSpan(queue.add("welcome", { id: "job" }), "sign up")
    }))),

  check: async (site, part) => {
    assert.match(await readText(site, `queue/traced-${part}/element/job`), /"traceparent":"00-/)
    const data = await site.run(Effect.scoped(withTracer(Effect.gen(function*() {
      const taken = yield* Deferred.make<string>()
      yield* (yield* JobQueue.make(`traced-${part}`, Schema.String)).work(({ data }) => Deferred.succeed(taken, data))
      return yield* Deferred.await(taken)
    }))))
    assert.equal(data, "welcome")
  }
}
