/** The twin of `JobQueue`, with a Standard Schema as its codec. */
import { capture, checkWorkOptions, makeProducer } from "@distkv/core/internal/contract"
import { Effect } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { Queue, QueueOptions } from "../api/Queue.ts"
import type { StandardSchema } from "../api/StandardSchema.ts"
import type { SetOp } from "../api/Txn.ts"
import { orThrow } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { ClockChecks } from "../schemas/ClockChecks.ts"
import { makeCodec } from "./CollectionCalls.ts"
import { type Service, withoutOptions } from "./Service.ts"
import { runWorker } from "./Workers.ts"

const loadWorker = Effect.promise(() => import("../starting/parts/Worker.ts"))

export const makeQueueCall =
  (kv: Service, runner: Runner, clockChecks: ClockChecks = new ClockChecks()): DistKv["queue"] =>
  <In, A>(name: string, schema?: StandardSchema<In, A>, settings?: QueueOptions): Queue<A, In> => {
    const { calls, source } = orThrow(makeProducer(kv, name, makeCodec(schema, clockChecks), settings))
    return {
      name,
      add: (data, options) => runner.call("write", options, (rest) => calls.add(data, rest)),
      addMany: (jobs, options) => runner.call("write", options, (rest) => withoutOptions(calls.addMany(jobs))(rest)),
      ops: (data, options) =>
        runner.observe(undefined, () => calls.ops(data, options)) as Promise<ReadonlyArray<SetOp>>,
      cancel: (id, options) => runner.call("write", options, withoutOptions(calls.cancel(id))),
      counts: (options) => runner.call("read", options, withoutOptions(calls.counts)),
      failed: (options) => runner.call("read", options, calls.failed),
      retry: (id, options) => runner.call("write", options, withoutOptions(calls.retry(id))),
      drop: (id, options) => runner.call("write", options, withoutOptions(calls.drop(id))),
      clear: (options) => runner.call("write", options, withoutOptions(calls.clear)),
      work: (f, options) => {
        const terms = orThrow(checkWorkOptions(capture(options)))
        return runWorker(
          runner,
          f,
          (handler) => Effect.flatMap(loadWorker, ({ startWorker }) => startWorker(source, handler, terms))
        )
      }
    }
  }
