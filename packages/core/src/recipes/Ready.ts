/** Waiting until a node is ready. */
import { Effect, Result } from "effect"
import { DistKv } from "../DistKv.ts"
import { InvalidRequest, NoLeader, type ReadError, type Shutdown } from "../DistKvError.ts"
import type { Readiness, Status } from "../DistKvStatus.ts"
import { awaitsSettingAside, refusalText } from "../domain/Identity.ts"
import type { DurationInput } from "../domain/Milliseconds.ts"
import { checkMillis, checkOptions } from "./Arguments.ts"
import { now, pauseAfter, type Store } from "./Store.ts"

/** The options of `awaitReady`. */
export interface ReadyOptions {
  /** Fail with `NoLeader` after this time. Default: no limit. */
  readonly timeout?: DurationInput | undefined
}

export type ReadyStore = Store & Pick<DistKv["Service"], "status">

const pollMs = 50
/** A shorter wait is not logged, and a new reason is logged no more often. */
const quietMs = 2000
/** The least time that a node gets to answer, however short the timeout is. */
const answerMs = 500

/** The first that applies is reported. The disk comes early, since it can be the cause of those below. */
const lacks: Readonly<Record<keyof Readiness, string>> = {
  open: "the node is closing",
  storage: "the node's disk is full, has stalled or has failed; " +
    "if it is full, add space, delete keys, raise the quota or lower the disk reserve",
  bucket: "writes wait for their upload, and the bucket cannot be written",
  member: "the node is not a member of a cluster",
  leader: "the cluster has no leader",
  applied: "the node is catching up",
  voters: "a voter has to be replaced first"
}

/** Null if the node is ready. */
const describeLack = ({ backup, ready, replica }: Status): string | null => {
  const failed = Object.entries(lacks).find(([name]) => ready[name as keyof Readiness] === false)
  if (failed === undefined) return null
  const reason = replica?.waiting ?? backup?.problem
  return reason == null ? failed[1] : `${failed[1]} (${reason})`
}

/** True for a refused replica that is about to start again with an empty directory. */
const isReplaced = ({ replica }: Status): boolean => replica?.waiting === awaitsSettingAside

const unanswered = (): Effect.Effect<never, NoLeader> =>
  Effect.fail(new NoLeader({ message: "the node has not answered" }))

/**
 * Fails if a remote node refuses the caller for good. A node that has not caught up refuses its status even to a valid
 * token, so a read, for which it first catches up, must confirm that.
 */
const failIfDenied = (kv: Store, { denied, message }: Shutdown): Effect.Effect<void, InvalidRequest> => {
  if (denied === undefined) return Effect.void
  const refusal = Effect.fail(new InvalidRequest({ message, denied }))
  return denied === "Forbidden" ?
    refusal :
    Effect.matchEffect(kv.list({ limit: 1, keysOnly: true, timeout: answerMs }), {
      onSuccess: () => Effect.void,
      onFailure: (error) => error._tag === "InvalidRequest" && error.denied === denied ? refusal : Effect.void
    })
}

export const awaitReadyOver = Effect.fnUntraced(function*(
  kv: ReadyStore,
  options?: ReadyOptions
): Effect.fn.Return<void, ReadError> {
  yield* checkOptions(options, ["timeout"])
  const limit = yield* checkMillis("timeout", options?.timeout ?? Infinity, 0, Infinity, "a duration of 0 or more")
  const began = yield* now
  let said = { reason: "", at: began }
  while (true) {
    const left = Math.max(answerMs, began + limit - (yield* now))
    const status = yield* Effect.result(Effect.timeoutOrElse(kv.status, { duration: left, orElse: unanswered }))
    if (Result.isSuccess(status) && status.success.refused !== null && !isReplaced(status.success)) {
      return yield* new NoLeader({ message: refusalText[status.success.refused] })
    }
    if (Result.isFailure(status) && status.failure._tag === "Shutdown") yield* failIfDenied(kv, status.failure)
    const reason = Result.isSuccess(status) ? describeLack(status.success) : status.failure.message
    if (reason === null) return said.reason === "" ? undefined : yield* Effect.logInfo("the store is ready")
    const at = yield* now
    if (at - began >= limit) return yield* new NoLeader({ message: `the store was not ready in time: ${reason}` })
    if (reason !== said.reason && at - said.at >= quietMs) {
      said = { reason, at }
      // Trouble with the disk is a warning, because it needs an operator, and `open` shows only warnings by default.
      yield* (reason.startsWith(lacks.storage) ? Effect.logWarning : Effect.logInfo)(`waiting for the store: ${reason}`)
    }
    // A remote node may come back. A node of this process that has stopped does not.
    yield* Result.isFailure(status)
      ? pauseAfter(kv, status.failure)
      : Effect.raceFirst(Effect.sleep(pollMs), Effect.andThen(kv.stopped, Effect.never))
  }
})

/**
 * Waits until the node is ready, and logs what it waits for. Call it before a service's first call: a replica that
 * exits because there is no leader yet takes its vote with it. Fails if the node has stopped or is refused, or if a
 * remote node refuses the caller's credentials.
 */
export const awaitReady = (options?: ReadyOptions): Effect.Effect<void, ReadError, DistKv> =>
  DistKv.use((kv) => awaitReadyOver(kv, options))
