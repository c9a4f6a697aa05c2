/**
 * Runs the function of a transaction until its commit succeeds.
 *
 * Invariant (I224): the function runs again only if its commit was not sent, or the store has answered that a guard
 * failed. So it takes effect once at most.
 */
import { Clock, Effect, Exit } from "effect"
import { removeMarks } from "../collections/fields/Marks.ts"
import type { CallOptions } from "../DistKv.ts"
import { DeadlineExceeded, InvalidRequest } from "../DistKvError.ts"
import { checkTimeout } from "../requests/Checks.ts"
import { awaitPreconditions } from "../requests/order/Preconditions.ts"
import { commitOnce } from "../requests/order/SingleUse.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import { Attempt } from "./Attempt.ts"
import { checkOwnGuards, prepareCommit, sendCommit } from "./Commit.ts"
import { Deadline } from "./Deadline.ts"
import { EndedReads } from "./EndedReads.ts"
import type { Store } from "./RevisionReader.ts"
import { repeatIfShed } from "./ShedCalls.ts"
import type { TransactionError } from "./TransactionCalls.ts"
import { TransactionObserver } from "./TransactionObserver.ts"
import { Turn } from "./Turn.ts"

/** A read reports its own error at the deadline, such as `NoLeader`. The function gets this long to pass that on. */
const graceMs = 50

const late = (runs: number, { contested }: Turn): DeadlineExceeded =>
  new DeadlineExceeded({
    message: runs === 1
      ? "the function of the transaction took until its timeout; nothing was changed"
      : "the transaction conflicted with other writes until its timeout" +
        `${contested === undefined ? "" : `, because ${contested} kept changing`}; nothing was changed`
  })

const toResult = <A>({ hasMarks }: Attempt, value: A): A => {
  if (hasMarks) removeMarks(value)
  return value
}

const repeat = Effect.fnUntraced(function*<A, E, R>(
  kv: Store,
  body: (attempt: Attempt) => Effect.Effect<A, E, R>,
  deadline: Deadline,
  turn: Turn
): Effect.fn.Return<A, E | TransactionError, R> {
  const ended = new EndedReads(kv, deadline)
  for (let runs = 1;; runs++) {
    if (deadline.left() <= 0) return yield* late(runs, turn)
    const attempt = new Attempt(kv, deadline, ended)
    const exit = yield* turn.run(Effect.suspend(() => body(attempt))).pipe(
      Effect.timeoutOrElse({ duration: deadline.timeout() + graceMs, orElse: () => Effect.fail(late(runs, turn)) }),
      Effect.ensuring(Effect.sync(() => void (attempt.isOver = true))),
      Effect.exit
    )
    if (attempt.reader.isCompacted) continue
    // All reads were of one revision, so an error or a result without writes needs no check.
    if (Exit.isFailure(exit)) return yield* exit
    yield* attempt.checkLateWrites()
    if (attempt.writes.size + attempt.guards.length === 0) return toResult(attempt, exit.value)
    if (attempt.preconditions.size > 0) yield* awaitPreconditions(attempt.preconditions, deadline.timeout())
    const commit = yield* prepareCommit(attempt)
    if ((yield* turn.awaitRivals(attempt, commit)) && attempt.reader.revision !== undefined) continue
    // A commit just before the deadline would end a series of clear conflicts with an unknown outcome.
    const reserveMs = runs === 1 ? 0 : turn.reserveMs
    if (deadline.left() <= reserveMs) return yield* late(runs, turn)
    const sendNow = () => turn.commit(commit, (whole) => sendCommit(kv, whole, deadline))
    const send = () => Effect.flatMapEager(attempt.checkLateWrites(), sendNow)
    const sending = repeatIfShed(deadline, send, () => turn.leaveLines())
    const { singleUses } = attempt
    const { revision, succeeded } = yield* singleUses.size === 0 ? sending : commitOnce([...singleUses], [], sending)
    if (succeeded) return toResult(attempt, exit.value)
    yield* checkOwnGuards(kv, attempt.guards, deadline)
    yield* turn.afterConflict(attempt, revision)
  }
})

export const runTransaction = <A, E, R>(
  kv: Store,
  body: (attempt: Attempt) => Effect.Effect<A, E, R>,
  options: CallOptions | undefined
): Effect.Effect<A, E | TransactionError, R> => {
  const timeout = checkTimeout(writeOptions.call, options)
  if (timeout instanceof InvalidRequest) return Effect.fail(timeout)
  return Effect.withFiber((fiber) =>
    fiber.getRef(TransactionObserver)(kv, (observed) => {
      const deadline = new Deadline(fiber.getRef(Clock.Clock), timeout)
      const turn = new Turn(kv, deadline, observed)
      return Effect.ensuring(repeat(observed, body, deadline, turn), Effect.suspend(() => turn.end()))
    })
  )
}
