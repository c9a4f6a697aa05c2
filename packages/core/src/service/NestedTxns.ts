/**
 * Nested txns, for etcd's protocol. Each is one log entry, however often its keys change meanwhile.
 *
 * As for a plain txn, only a node that has just applied it has its responses. Any other executes it again, on the
 * revision before it.
 */
import { Effect, Exit } from "effect"
import type { CallOptions } from "../DistKv.ts"
import { InvalidRequest, type LeaseNotFound, OutcomeUnknown, type WriteError } from "../DistKvError.ts"
import { type CommandOf, maxTxnOperations, type Outcome } from "../domain/Command.ts"
import type { Revision } from "../domain/Position.ts"
import type { SetFlaw, TxnResponse } from "../domain/Txn.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { readStored } from "../node/readStored.ts"
import { refusedOutcome } from "../requests/Answers.ts"
import { checkTimeout, invalid } from "../requests/Checks.ts"
import { nestedCommand, type NestedTxn } from "../requests/NestedChecks.ts"
import { writeOptions } from "../requests/WriteChecks.ts"
import { NestedRun } from "../store/commands/nested/NestedRun.ts"
import type { Executed } from "../store/commands/TxnRun.ts"
import type { Calls } from "./Calls.ts"
import { tooLarge } from "./TxnRefusals.ts"
import { runLook, toResult } from "./Txns.ts"

export interface NestedResult {
  readonly revision: Revision
  readonly taken: ReadonlySet<number>
  /** One for each operation on the sides that were taken. */
  readonly responses: ReadonlyArray<TxnResponse>
}

/**
 * Returns the flaw if a `set` on the path cannot be done. Fails with `InvalidRequest` beyond a limit. In both
 * cases, nothing was changed.
 */
export type NestedCall = (
  txn: NestedTxn,
  options: CallOptions
) => Effect.Effect<NestedResult | SetFlaw, WriteError | LeaseNotFound>

type Answer = Partial<Pick<Executed, "responses" | "taken">>
type Done = Extract<Outcome, { readonly _tag: "TxnDone" }> & Answer

const interpret = (outcome: Outcome, record: Uint8Array): Exit.Exit<Done | SetFlaw, WriteError> => {
  switch (outcome._tag) {
    case "TxnDone":
      return Exit.succeed(outcome)
    case "TxnRefused":
      return Exit.succeed(outcome.flaw)
    case "TooManyEntries":
      return Exit.fail(
        outcome.limit === maxTxnOperations
          ? invalid(`the path of a nested txn has at most ${maxTxnOperations} operations, and changes no key twice`)
          : tooLarge(outcome.limit)
      )
    default:
      return refusedOutcome(outcome, record)
  }
}

const findResult = Effect.fnUntraced(
  function*(done: Done, node: RaftNode, calls: Calls, command: CommandOf<"NestedTxn">, timeout: number) {
    const { revision, succeeded: hasChanged } = done
    let answer: Answer = done
    if (answer.taken === undefined) {
      const at = (hasChanged ? revision - 1 : revision) as Revision
      const look = runLook(node.state, (mode) => new NestedRun(node.state.machine, command, { ...mode, at }))
      const { end } = yield* calls.read({ consistency: "stale", minRevision: revision, isPage: true }, timeout, look)
      if (end._tag === "Executed") answer = end
    }
    const { responses, taken } = answer
    if (taken === undefined || !responses) return yield* invalid("it cannot be executed again")
    const result = yield* readStored(node, () => toResult(node, hasChanged, revision, responses))
    return { revision, taken, responses: result.responses } satisfies NestedResult
  },
  (effect, { revision }) =>
    Effect.mapError(effect, ({ message }) =>
      new OutcomeUnknown({
        message: `the txn was executed at revision ${revision}, but its responses are lost: ${message}`
      }))
)

export const makeNestedCall = (node: RaftNode, calls: Calls): NestedCall =>
  Effect.fnUntraced(function*(txn, options) {
    const { clock, limits } = node.state.parts
    const command = nestedCommand(txn, limits.valueBytes)
    if (command instanceof InvalidRequest) return yield* command
    const timeout = checkTimeout(writeOptions.write, options)
    if (timeout instanceof InvalidRequest) return yield* timeout
    const deadline = clock() + timeout
    const done = yield* calls.write(command, timeout, interpret)
    if (typeof done === "string") return done
    return yield* findResult(done, node, calls, command, Math.max(1, deadline - clock()))
  })
