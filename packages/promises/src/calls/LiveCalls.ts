/** The twins of `live` and `liveMap`. */
import type { Live, LiveMap, LiveValue, LiveValueState } from "@distkv/core/internal/contract"
import { Effect, identity, Option, Schema, SchemaGetter, SchemaIssue } from "effect"
import type { DistKv } from "../api/DistKv.ts"
import type * as Plain from "../api/Live.ts"
import type { StandardSchema } from "../api/StandardSchema.ts"
import { unwrap } from "../running/Failures.ts"
import type { Runner } from "../running/Runner.ts"
import { iterate } from "../running/Streams.ts"
import type { Task } from "../running/Task.ts"
import { makeValidate } from "../schemas/Validate.ts"
import { type Service, streamWithoutOptions } from "./Service.ts"

/** A Schema of Effect that only decodes, by asking the Standard Schema. */
const adapt = <A>(schema: StandardSchema<unknown, A> | undefined): Schema.Codec<A, unknown> => {
  const validate = makeValidate(schema, "stored")
  const decode = (value: unknown) =>
    Effect.mapError(validate(value), (message) => new SchemaIssue.InvalidValue({ message }))
  const transformation = { decode: SchemaGetter.transformEffect(decode), encode: SchemaGetter.passthrough() }
  return Schema.Any.pipe(Schema.decodeTo(Schema.Any, transformation))
}

const toLive = <From, State>(
  runner: Runner,
  live: Live<From>,
  task: Task,
  convert: (state: From) => State
): Plain.Live<State> => {
  const close = async (): Promise<void> => unwrap(await task.stop())
  return {
    state: () => convert(Effect.runSync(live.state)),
    changes: (options) => iterate(runner, "endless", options, streamWithoutOptions(live.changes), convert),
    close,
    [Symbol.asyncDispose]: close
  }
}

const toValueState = <A>({ invalid, value, ...status }: LiveValueState<A>): Plain.LiveValueState<A> => ({
  ...status,
  value: Option.getOrNull(value),
  invalid: Option.getOrNull(invalid)
})

export const toLiveValue = <A>(runner: Runner, live: LiveValue<A>, task: Task): Plain.LiveValue<A> => ({
  ...toLive(runner, live, task, toValueState),
  get: () => Option.getOrNull(Effect.runSync(live.get))
})

export const toLiveMap = <A>(runner: Runner, live: LiveMap<A>, task: Task): Plain.LiveMap<A> => ({
  ...toLive(runner, live, task, identity),
  get: (key) => Option.getOrNull(Effect.runSync(live.get(key)))
})

export const makeLiveCalls = (kv: Service, runner: Runner): Pick<DistKv, "live" | "liveMap"> => ({
  live: async (key, schema, options) => {
    const adapted = adapt(schema)
    return toLiveValue(runner, ...await runner.acquire(options, (rest) => kv.live(key, adapted, rest)))
  },
  liveMap: async (prefix, schema, options) => {
    const adapted = adapt(schema)
    return toLiveMap(runner, ...await runner.acquire(options, (rest) => kv.liveMap(prefix, adapted, rest)))
  }
})
