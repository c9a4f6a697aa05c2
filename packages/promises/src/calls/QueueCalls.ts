/** The twin of `JobQueue`, with a Standard Schema as its codec. */
import { type Codec, describeQueue } from "@distkv/core/internal/contract"
import type { WorkOptions } from "@distkv/jobs"
import { checkWorkOptions, makeProducer } from "@distkv/jobs/internal"
import { Effect } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type { Queue, QueueOptions } from "../api/Queue.ts"
import type { StandardSchema } from "../api/StandardSchema.ts"
import type { SetOp } from "../api/Txn.ts"
import { orThrow } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { ClockChecks } from "../schemas/ClockChecks.ts"
import { makeValidate } from "../schemas/Validate.ts"
import { makeCodec } from "./CollectionCalls.ts"
import { toErrorHandler } from "./Handlers.ts"
import { makeJobManagement } from "./ManagementCalls.ts"
import { trackPreparation } from "./Preparations.ts"
import { type Service, withoutOptions } from "./Service.ts"
import { withSlipChecks } from "./SlipChecks.ts"
import { runWorker, splitReplace } from "./Workers.ts"

const loadWorker = Effect.promise(() => import("../starting/parts/Worker.ts"))

/** Without a schema, the options may come second. */
const isOptions = (second: unknown): second is QueueOptions =>
  Object.prototype.toString.call(second) === "[object Object]" && !("~standard" in (second as object)) &&
  Object.getPrototypeOf(Object.getPrototypeOf(second) ?? Object.prototype) === null

/** A job without data is stored without a payload, if its schema accepts undefined. */
const openQueue = <In, A>(
  kv: Service,
  name: string,
  schema: StandardSchema<In, A> | undefined,
  settings: QueueOptions | undefined,
  clockChecks: ClockChecks
) => {
  const { decode, encode } = makeCodec(schema, clockChecks)
  const decodeAbsent = () => makeValidate(schema, "given")(undefined)
  const codec: Codec<A, In> = {
    decode,
    encode: (data) => data === undefined ? Effect.mapEager(decodeAbsent(), () => new Uint8Array()) : encode(data)
  }
  const { calls, source } = orThrow(makeProducer(kv, name, codec, settings))
  return { calls, source: { ...source, decodeAbsent } }
}

export const makeQueueCall =
  (kv: Service, runner: Runner, clockChecks: ClockChecks = new ClockChecks()): DistKv["queue"] =>
  <In, A>(name: string, second?: StandardSchema<In, A> | QueueOptions, third?: QueueOptions): Queue<A, In> => {
    const { calls, source } = third === undefined && isOptions(second)
      ? openQueue<In, A>(kv, name, undefined, second, clockChecks)
      : openQueue(kv, name, second as StandardSchema<In, A> | undefined, third, clockChecks)
    return withSlipChecks<Queue<A, In>>(kv, describeQueue(name), {
      name,
      add: (data, options) => runner.call("write", options, (rest) => calls.add(data, rest)),
      pause: (options) => runner.call("write", options, withoutOptions(calls.pause)),
      resume: (options) => runner.call("write", options, withoutOptions(calls.resume)),
      addMany: (jobs, options) => runner.call("write", options, (rest) => withoutOptions(calls.addMany(jobs))(rest)),
      ops: (data, options) =>
        trackPreparation("ops", runner.observe(undefined, () => calls.ops(data, options))) as Promise<
          ReadonlyArray<SetOp>
        >,
      ...makeJobManagement(calls, runner),
      work: (f, options) => {
        const [replace, rest] = splitReplace(options)
        const checked = orThrow(checkWorkOptions(rest as WorkOptions | undefined))
        const terms = { ...checked, onError: checked.onError && toErrorHandler(checked.onError) }
        return runWorker(
          runner,
          { name, replace },
          f,
          (handler) => Effect.flatMap(loadWorker, ({ startWorker }) => startWorker(source, handler, terms))
        )
      }
    })
  }
