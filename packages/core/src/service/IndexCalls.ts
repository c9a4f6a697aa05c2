/** Serves the txn that inspects, declares or drops indexes. */
import { Effect, Exit } from "effect"
import { type InvalidRequest, OutcomeUnknown, type WriteError } from "../DistKvError.ts"
import type { Command, Outcome } from "../domain/Command.ts"
import {
  describeIndex,
  explainUnfinished,
  findIndexLimits,
  finishUpgrade,
  type IndexSpec,
  type IndexStatus,
  isExtended,
  toSpec
} from "../domain/indexes/Definition.ts"
import type { IndexRequest } from "../domain/indexes/IndexRequest.ts"
import { extendsIndexes } from "../domain/LogRules.ts"
import type { Membership } from "../domain/Membership.ts"
import type { Revision } from "../domain/Position.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { refusedOutcome } from "../requests/Answers.ts"
import { type Checked, invalid } from "../requests/Checks.ts"
import type { ReadDemand } from "../requests/Requests.ts"
import type { Place } from "../requests/SessionChecks.ts"
import { chooseStep } from "../store/commands/indexes/IndexSteps.ts"
import type { Index } from "../store/tables/Indexes.ts"
import type { TxnResult } from "../Txn.ts"
import type { Calls } from "./Calls.ts"

type Change = Exclude<IndexRequest, { readonly action: "inspect" }>

interface Asked {
  readonly request: IndexRequest
  readonly timeout: number
  readonly place: Place | null
  /** The caller's credential, if it has a share of the indexes. */
  readonly owner: string | null
}

const toStatus = (index: Index): IndexStatus => {
  const { duplicates, filled, id, overlong, state } = index
  return { ...toSpec(index), id, state, filled, duplicates, overlong }
}

const toCommand = ({ state }: RaftNode, change: Change, owner: string | null): Checked<Command> => {
  if (change.action === "drop") return { _tag: "DropIndex", id: change.id, prefix: change.prefix }
  const command = { _tag: "DeclareIndex", spec: toSpec(change), most: chooseStep(state.parts.turnWork) } as const
  if (extendsIndexes(state.machine.membership)) return owner === null ? command : { ...command, owner }
  return isExtended(change)
    ? invalid(explainUnfinished(change))
    : command
}

const explainLimit = (spec: IndexSpec, limit: number, membership: Membership, owner: string | null): InvalidRequest => {
  const isFinished = extendsIndexes(membership)
  const reason = limit <= findIndexLimits(membership).perKey
    ? `at most ${limit} indexes cover one key, also through nested prefixes`
    : `a store has at most ${limit} indexes` +
      (owner !== null && isFinished ? ", and a credential gets no more once it has declared as many as are free" : "")
  return invalid(
    `${describeIndex(spec)} cannot be declared, because ${reason}. \`distkv indexes\` lists them, and --drop ` +
      `removes one that is no longer used${isFinished ? "" : `. For higher limits, ${finishUpgrade}`}`
  )
}

export const serveIndexRequest = Effect.fnUntraced(function*(
  node: RaftNode,
  calls: Calls,
  { owner, place, request, timeout }: Asked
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
  // The upgrade may have been finished at another node just now.
  if (request.action === "declare" && !extendsIndexes(machine.membership)) yield* calls.applied(left())
  const toRevision = (outcome: Outcome, record: Uint8Array): Exit.Exit<Revision, WriteError> =>
    outcome._tag === "Done"
      ? Exit.succeed(outcome.revision)
      : outcome._tag === "TooManyEntries" && request.action === "declare"
      ? Exit.fail(explainLimit(request, outcome.limit, machine.membership, owner))
      : refusedOutcome(outcome, record)
  const minRevision = yield* calls.write(toCommand(node, request, owner), left(), toRevision, place)
  return yield* Effect.mapError(
    inspect({ consistency: "stale", minRevision }),
    ({ message }) => new OutcomeUnknown({ message: `the index was changed, but its state cannot be read: ${message}` })
  )
})
