/** Typed job queues, built on the calls of `DistKv`, so that nodes and remote clients share them. */
import { capture, describeQueue, DistKv, InvalidRequest } from "@distkv/core/internal/contract"
import {
  keepingRunOpen,
  learnStore,
  outsideOfRun,
  refuse,
  schemaCodec,
  schemaRule,
  withSlipChecks
} from "@distkv/core/internal/jobs"
import { Effect, Schema } from "effect"
import type { JobQueueCalls, QueueOptions } from "./JobQueueCalls.ts"
import { checkWorkOptions } from "./Options.ts"
import { makeProducer } from "./Producer.ts"
import { startInGroups } from "./worker/DrainGroup.ts"
import { toHandler } from "./worker/EffectHandler.ts"
import { startWorker } from "./worker/Worker.ts"

/** A durable queue of jobs with payloads of type `A`. Each job is delivered at least once. */
export interface JobQueue<A> extends JobQueueCalls<A> {}

/** Makes job queues. */
export const JobQueue: {
  /** The queue of this name, which `kv.queue` of the Promise API shares. Payloads are stored as JSON. */
  readonly make: <A, RD = never, RE = never>(
    name: string,
    schema: Schema.Codec<A, unknown, RD, RE>,
    options?: QueueOptions
  ) => Effect.Effect<JobQueue<A>, InvalidRequest, DistKv | RD | RE>
} = {
  make: Effect.fnUntraced(function*<A, RD, RE>(
    name: string,
    schema: Schema.Codec<A, unknown, RD, RE>,
    options?: QueueOptions
  ) {
    if (!Schema.isSchema(schema)) return yield* refuse(`the second argument ${schemaRule}`)
    const codec = schemaCodec<A, RD | RE>(schema, "json", yield* Effect.context<RD | RE>())
    const kv = yield* Effect.tap(DistKv, learnStore)
    const producer = codec instanceof InvalidRequest ? codec : makeProducer(kv, name, codec, options)
    if (producer instanceof InvalidRequest) return yield* producer
    const { source } = producer
    const work: JobQueue<A>["work"] = (handler, given) => {
      if (typeof handler !== "function" || Object.prototype.toString.call(handler) === "[object AsyncFunction]") {
        return refuse('the handler must be a function that returns an Effect; for Promises, use "distkv/promises"')
      }
      const terms = checkWorkOptions(capture(given))
      return terms instanceof InvalidRequest
        ? Effect.fail(terms)
        : outsideOfRun(
          Effect.suspend(() => startInGroups(source.queue.kv, startWorker(source, toHandler(handler), terms)))
        )
    }
    const ops: JobQueue<A>["ops"] = (data, given) => keepingRunOpen(producer.calls.ops(data, given))
    return { ...withSlipChecks(kv, producer.calls, describeQueue(name)), ops, work }
  })
}
