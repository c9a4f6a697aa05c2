/** Turns stored replies and payloads into text of a bounded length. */
import { toText } from "@distkv/jobs/internal/reports"
import { Array as Arr, Effect, Option, Predicate, Schema } from "effect"
import * as Snowflake from "effect/cluster/Snowflake"
import { decodeReply, decodeRequest, type Freshness, type Records } from "../cluster/Records.ts"
import type { RequestState } from "../cluster/RequestState.ts"
import { shorten } from "../internal/Refusals.ts"
import { readOrNull } from "../runs/Indexes.ts"
import { parentField, type RunName } from "../runs/Run.ts"
import type { Outcome, RunReport } from "./Reports.ts"

/** The most records that are in memory at once. Each may have 1 MiB. */
export const recordsPerRead = 16

export interface Stored {
  readonly id: string
  readonly state: RequestState
}

/** The time at which a request was made. */
export const readTime = (id: string): number => Snowflake.timestamp(Snowflake.Snowflake(id))

const Reason = Schema.Struct({
  _tag: Schema.String,
  error: Schema.optional(Schema.Unknown),
  defect: Schema.optional(Schema.Unknown)
})
const Exit = Schema.Union([
  Schema.TaggedStruct("Success", { value: Schema.optional(Schema.Unknown) }),
  Schema.TaggedStruct("Failure", { cause: Schema.Array(Reason) })
])
const decodeExit = Schema.decodeUnknownOption(Exit)
const decodeResult = Schema.decodeUnknownOption(Schema.Union([
  Schema.TaggedStruct("Complete", { exit: Schema.Unknown }),
  Schema.TaggedStruct("Suspended", { cause: Schema.optional(Schema.NullOr(Schema.Array(Reason))) })
]))
const isError = Schema.is(Schema.Struct({ name: Schema.String, message: Schema.String }))

const describeReasons = (reasons: ReadonlyArray<typeof Reason.Type>, length: number): string => {
  const texts = reasons.flatMap(({ _tag, defect, error }) =>
    _tag === "Fail"
      ? [toText(error, length)]
      : _tag === "Die"
      ? [`defect: ${isError(defect) ? `${defect.name}: ${defect.message}` : toText(defect, length)}`]
      : []
  )
  return structuredClone(shorten(texts.join("; "), length))
}

export const plain = (state: Outcome["state"]): Outcome => ({ state, result: null, cause: null })

export const describeExit = (stored: unknown, length: number): Outcome => {
  const exit = Option.getOrNull(decodeExit(stored))
  if (exit === null) return plain("unreadable")
  if (exit._tag === "Success") {
    return { ...plain("succeeded"), result: exit.value == null ? null : toText(exit.value, length) }
  }
  return exit.cause.every(({ _tag }) => _tag === "Interrupt")
    ? plain("interrupted")
    : { ...plain("failed"), cause: describeReasons(exit.cause, length) }
}

/** The reply to a run or an activity wraps its exit, unless the handler itself has failed. */
const describeReply = (reply: unknown, length: number): Outcome => {
  const stored = Predicate.hasProperty(reply, "exit") ? reply.exit : null
  const exit = Option.getOrNull(decodeExit(stored))
  if (exit?._tag !== "Success") return describeExit(stored, length)
  const result = Option.getOrNull(decodeResult(exit.value))
  if (result === null) return plain("unreadable")
  if (result._tag === "Complete") return describeExit(result.exit, length)
  const cause = describeReasons(result.cause ?? [], length)
  return cause === "" ? plain("suspended") : { ...plain("suspended"), stalled: true, cause }
}

/** The outcomes of up to `recordsPerRead` runs or activities. */
export const readOutcomes = Effect.fnUntraced(function*(
  records: Records,
  requests: ReadonlyArray<Stored>,
  revision: Freshness,
  length: number
) {
  const replyKeys = requests.map(({ id, state }) => records.keys.reply(id, state.next - 1))
  const { values } = yield* readOrNull(records, replyKeys, revision, decodeReply)
  return Arr.zipWith(
    requests,
    values,
    ({ state }, reply) => state.done === null ? plain("running") : describeReply(reply, length)
  )
})

export const readRequests = (records: Records, requests: ReadonlyArray<Stored>, revision: Freshness) =>
  Effect.map(
    readOrNull(records, requests.map(({ id }) => records.keys.request(id)), revision, decodeRequest),
    ({ values }) => values
  )

/** `payload` is undefined if the request is unreadable. */
export const toRunReport = (
  run: RunName,
  { id, state }: Stored,
  outcome: Outcome,
  payload: unknown,
  length: number
): RunReport => ({
  ...run,
  ...outcome,
  startedAt: readTime(id),
  stoppedAt: state.done?.at ?? null,
  payload: Predicate.isObject(payload) ? toText({ ...payload, [parentField]: undefined }, length) : null
})
