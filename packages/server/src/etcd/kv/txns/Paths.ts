/**
 * Executes any txn, also one that the store cannot take as it is: with nested txns, compares over a range, reads of the
 * past, or large responses.
 *
 * A txn that compares and may write becomes a nested txn of the store (`Nested.ts`). One that only reads is evaluated
 * here, at the present revision.
 *
 * So is one that the store does not take: behind a service that wraps the node's, or beyond a limit. That gives one
 * path through the branches, or the error of that path. The store executes the path's steps with guards that hold only
 * if the compares still have the same results. If they fail, all begins again.
 */
import type { Consistency, Guard } from "@distkv/core"
import { maxTxnEntries } from "@distkv/core/internal"
import { Effect } from "effect"
import { logExecuted, logTxn, logUnknown } from "../../../access/Audit.ts"
import { type Failure, Status, statuses, unimplemented } from "../../calls/Status.ts"
import { encode } from "../../wire/Encode.ts"
import { type Encoded, join, nest } from "../Encoded.ts"
import { Lister, type Listing } from "../ranges/Lister.ts"
import { checkRevision, type KvCall, type Present, readPresent, retryIfCompacted } from "../ranges/Sources.ts"
import { addEntries, explainLoss, listParts, listSeen } from "./Answers.ts"
import { joinPins, judgeAll, maxPins, type Verdict } from "./Conditions.ts"
import { flatten } from "./Nested.ts"
import { compile, interpret, type Outcome, type Program } from "./Program.ts"
import type { Step } from "./Steps.ts"
import { isWrite, maxOperations, type Path, type Tree, visitAll } from "./Tree.ts"

export interface Execution {
  readonly path: Path
  readonly outcome: Outcome
  readonly lister: Lister
  /** The reads of the past, which are done before the txn. */
  readonly listings: ReadonlyMap<Step, Listing>
}

const tooManyPins = unimplemented(
  `the compares of a txn that writes may look at ${maxTxnEntries} keys and 16 MiB of values, or at ${maxPins} keys ` +
    "behind a service that wraps the node's; compare fewer keys, or that a range is empty"
)
const tooManyWrites = unimplemented(
  `a txn makes at most ${maxOperations} puts and deletes, those of nested txns included; use several txns`
)

const findPath = Effect.fnUntraced(function*(
  call: KvCall,
  tree: Tree,
  at: number
): Effect.fn.Return<{ readonly path: Path; readonly pins: Verdict["pins"] }, Failure> {
  const verdict = yield* judgeAll(call, tree.conditions, at)
  let { pins } = verdict
  const items: Array<Step | Path> = []
  for (const item of verdict.holds ? tree.success : tree.failure) {
    const nested = item._tag === "Txn" ? yield* findPath(call, item, at) : { path: item, pins: [] }
    items.push(nested.path)
    pins = joinPins(pins, nested.pins)
  }
  return { path: { succeeded: verdict.holds, items }, pins }
})

const listSteps = ({ items }: Path): ReadonlyArray<Step> =>
  items.flatMap((item) => "items" in item ? listSteps(item) : item)

const readPast = Effect.fnUntraced(
  function*(call: KvCall, lister: Lister, steps: ReadonlyArray<Step>, present: Present) {
    const listings = new Map<Step, Listing>()
    for (const step of steps) {
      if (step._tag !== "Range" || step.query.at === undefined) continue
      const { at, keys } = step.query
      yield* checkRevision(present, at)
      if (keys !== null) listings.set(step, yield* listParts(call, lister, step.query, [{ keys, at }], "kvs"))
    }
    return listings
  }
)

/** Null if the guards fail. If the entries to return are too many for the store, it tries again without them. */
const commit = (
  call: KvCall,
  steps: ReadonlyArray<Step>,
  guards: ReadonlyArray<Guard>,
  returnsEntries: boolean
): Effect.Effect<Outcome | null, Failure> => {
  const program = compile(steps, returnsEntries)
  const withoutEntries = () => commit(call, steps, guards, false)
  if (program.operations.length > maxOperations) return returnsEntries ? withoutEntries() : Effect.fail(tooManyWrites)
  const txn = { if: guards, then: program.operations }
  const write = Effect.onExit(
    call.backend.kv.txn(txn, { timeout: call.timeout }),
    (exit) => logTxn(call.caller, txn, exit)
  )
  return Effect.matchEffect(write, {
    onSuccess: ({ responses, revision, succeeded }) =>
      Effect.succeed(succeeded ? interpret(program, responses, revision) : null),
    onFailure: (error) =>
      error._tag === "InvalidRequest" && returnsEntries
        ? withoutEntries()
        : Effect.fail(error._tag === "CompareFailed" ? statuses.keyNotFound : error)
  })
}

/** The deletes of all branches. */
const listDeletes = (tree: Tree): Program["operations"] => {
  const steps: Array<Step> = []
  visitAll(tree, (part) => void ("_tag" in part && part._tag === "Delete" && steps.push(part)))
  return compile(steps, false).operations
}

const namesNoLease = (step: Step): boolean => step._tag === "Put" && step.attachment === null

/** Null if the store does not take it, and nothing was changed. */
const commitNested = Effect.fnUntraced(function*(
  call: KvCall,
  tree: Tree,
  returnsEntries: boolean
): Effect.fn.Return<Pick<Execution, "outcome" | "path"> | null, Failure> {
  const { nestedTxn } = call.backend
  if (nestedTxn === undefined) return null
  const { follow, txn } = flatten(tree, returnsEntries)
  const result = yield* Effect.catchTag(
    Effect.onError(
      nestedTxn(txn, { timeout: call.timeout }),
      (cause) => logUnknown(call.caller, listDeletes(tree), cause)
    ),
    // The lease of another credential may be on a side that is not taken.
    ["InvalidRequest", "LeaseNotFound"],
    () => Effect.succeed(null)
  )
  if (result === null) return returnsEntries ? yield* commitNested(call, tree, false) : null
  if (result === "TooManyEntries") return null
  if (typeof result === "string") {
    return yield* Effect.fail(result === "CompareFailed" ? statuses.keyNotFound : statuses.leaseNotFound)
  }
  const path = follow(result.taken)
  const program = compile(listSteps(path), returnsEntries)
  yield* logExecuted(call.caller, program.operations, result)
  return { path, outcome: interpret(program, result.responses, result.revision) }
})

/** Null if the txn needs no nested txn of the store, or if a step is faulty, which matters only on its path. */
const attemptNested = Effect.fnUntraced(function*(
  call: KvCall,
  tree: Tree,
  returnsEntries: boolean
): Effect.fn.Return<Execution | null, Failure> {
  const steps: Array<Step> = []
  let compares = 0
  visitAll(tree, (part) => "_tag" in part ? steps.push(part) : compares++)
  if (compares === 0 || !steps.some(isWrite) || steps.some(namesNoLease)) return null
  const lister = new Lister(call)
  const listings = steps.some((step) => step._tag === "Range" && step.query.at !== undefined)
    ? yield* Effect.catchIf(
      Effect.flatMap(readPresent(call, "linearizable"), (present) => readPast(call, lister, steps, present)),
      (failure) => failure instanceof Status,
      () => Effect.succeed(null)
    )
    : new Map<Step, Listing>()
  if (listings === null) return null
  const done = yield* commitNested(call, tree, returnsEntries)
  return done === null ? null : { ...done, lister, listings }
})

/** Null if a compare has changed its result meanwhile. */
const attempt = Effect.fnUntraced(function*(
  call: KvCall,
  tree: Tree,
  consistency: Consistency,
  returnsEntries: boolean
): Effect.fn.Return<Execution | null, Failure> {
  const present = yield* readPresent(call, consistency)
  const { path, pins } = yield* findPath(call, tree, present.revision)
  const steps = listSteps(path)
  if (steps.some(namesNoLease)) {
    return yield* Effect.fail(statuses.leaseNotFound)
  }
  const lister = new Lister(call)
  const listings = yield* readPast(call, lister, steps, present)
  if (!steps.some(isWrite)) {
    return { path, outcome: interpret(compile(steps, false), [], present.revision), lister, listings }
  }
  if (pins === null) return yield* Effect.fail(tooManyPins)
  const outcome = yield* commit(call, steps, pins, returnsEntries)
  return outcome === null ? null : { path, outcome, lister, listings }
})

/** `finish` reads the rest of the response. A txn that has changed nothing begins again if that meets a compaction. */
export const execute = <A>(
  call: KvCall,
  tree: Tree,
  options: { readonly consistency: Consistency; readonly returnsEntries: boolean },
  finish: (execution: Execution) => Effect.Effect<A, Failure>
): Effect.Effect<A, Failure> =>
  retryIfCompacted(Effect.gen(function*() {
    const deadline = performance.now() + call.timeout
    let execution = yield* attemptNested(call, tree, options.returnsEntries)
    while (execution === null) {
      if (performance.now() >= deadline) return yield* Effect.fail(statuses.timedOut)
      execution = yield* attempt(call, tree, options.consistency, options.returnsEntries)
    }
    return yield* Effect.mapError(finish(execution), explainLoss(execution.outcome))
  }))

/** The `TxnResponse`. Nested ones have an empty header, as in etcd. */
export const encodeExecution = Effect.fnUntraced(function*(
  call: KvCall,
  { lister, listings, outcome, path }: Execution
): Effect.fn.Return<Encoded, Failure> {
  const responses: Array<Encoded> = []
  for (const [place, { lacksEntries, response }] of outcome.answers.entries()) {
    if (!lacksEntries) responses.push(join([encode("ResponseOp", response)]))
    else {
      const listing = listings.get(outcome.steps[place]!) ?? (yield* listSeen(call, lister, outcome, place))
      responses.push(addEntries(response, listing))
    }
  }
  let next = 0
  const encodePath = ({ items, succeeded }: Path, header: Uint8Array): Encoded =>
    join([
      encode("TxnResponse", { header, succeeded }),
      ...items.map((item) =>
        nest(3, "items" in item ? nest(4, encodePath(item, new Uint8Array(0))) : responses[next++]!)
      )
    ])
  return encodePath(path, call.node.header(outcome.after))
})
