/** Serves the txn that inspects, declares or drops indexes. */
import { Effect, Exit } from "effect"
import { OutcomeUnknown, type WriteError } from "../DistKvError.ts"
import type { Command, Outcome } from "../domain/Command.ts"
import { describeIndex, type IndexStatus, maxIndexes } from "../domain/indexes/Definition.ts"
import type { IndexRequest } from "../domain/indexes/IndexRequest.ts"
import type { Revision } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { refusedOutcome } from "../requests/Answers.ts"
import { invalid } from "../requests/Checks.ts"
import type { ReadDemand } from "../requests/Requests.ts"
import type { Place } from "../requests/SessionChecks.ts"
import { chooseStep } from "../store/commands/indexes/IndexSteps.ts"
import type { Index } from "../store/tables/Indexes.ts"
import type { TxnResult } from "../Txn.ts"
import type { Calls } from "./Calls.ts"

type Change = Exclude<IndexRequest, { readonly action: "inspect" }>

const toStatus = ({ base: _base, cursor: _cursor, on, paths: _paths, ...rest }: Index): IndexStatus => ({
  ...rest,
  on: [...on]
})

const toCommand = (node: RaftNode, change: Change): Command =>
  change.action === "drop"
    ? { _tag: "DropIndex", id: change.id, prefix: change.prefix }
    : { _tag: "DeclareIndex", spec: change, most: chooseStep(node.state.parts.turnWork) }

const toRevision = (change: Change) => (outcome: Outcome, record: Uint8Array): Exit.Exit<Revision, WriteError> => {
  if (outcome._tag === "Done") return Exit.succeed(outcome.revision)
  if (outcome._tag !== "TooManyEntries" || change.action === "drop") return refusedOutcome(outcome, record)
  const limit = outcome.limit === maxIndexes
    ? `a store has at most ${maxIndexes} indexes`
    : `at most ${outcome.limit} indexes cover one key, also through nested prefixes`
  return Exit.fail(invalid(
    `${describeIndex(change)} cannot be declared, because ${limit}. \`distkv indexes\` lists them, and --drop ` +
      "removes one that is no longer used"
  ))
}

export const serveIndexRequest = Effect.fnUntraced(function*(
  node: RaftNode,
  calls: Calls,
  request: IndexRequest,
  timeout: number,
  place: Place | null
): Effect.fn.Return<TxnResult, WriteError> {
  const { machine, parts: { clock } } = node.state
  const deadline = clock() + timeout
  const left = (): number => Math.max(1, deadline - clock())
  const inspect = (demand: Omit<ReadDemand, "isPage">) =>
    calls.read({ ...demand, isPage: false }, left(), () => {
      const indexes = machine.tables.indexes.all.filter(({ prefix }) => prefix.startsWith(request.prefix)).map(toStatus)
      return Exit.succeed({ succeeded: true as const, revision: machine.revision, responses: [], indexes })
    })
  if (request.action === "inspect") return yield* inspect({ consistency: "linearizable", minRevision: 0 as Revision })
  const minRevision = yield* calls.write(toCommand(node, request), left(), toRevision(request), place)
  return yield* Effect.mapError(
    inspect({ consistency: "stale", minRevision }),
    ({ message }) => new OutcomeUnknown({ message: `the index was changed, but its state cannot be read: ${message}` })
  )
})
