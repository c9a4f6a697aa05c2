/** Assembles the continuous backup of one node (`docs/internals/decisions/0022-the-chain-in-a-bucket.md`). */
import { Clock, Duration, Effect } from "effect"
import { InvalidRequest, StorageFailed } from "../DistKvError.ts"
import { backupSettings, type SettingsInput } from "../DistKvSettings.ts"
import type { BackupStatus } from "../DistKvStatus.ts"
import { monotonicMs } from "../domain/Milliseconds.ts"
import type { Revision } from "../domain/Position.ts"
import type { MakeBackup } from "../node/BackupHook.ts"
import { outdatedData } from "../node/OutdatedData.ts"
import type { RaftNode } from "../node/RaftNode.ts"
import { LogStore } from "../ports/LogStore.ts"
import type { Bucket } from "../ports/ObjectStore.ts"
import { Permit } from "../raft/leases/Permit.ts"
import * as Setting from "../Setting.ts"
import { Appender, type Replaced } from "./Appender.ts"
import { Chain } from "./chain/Chain.ts"
import { withRetries, withTimeLimits } from "./chain/Patience.ts"
import { closeChain } from "./Closing.ts"
import type { Scratch } from "./Epoch.ts"
import { watchWithoutLeader } from "./Leaderless.ts"
import { Leading, type LeadingParts } from "./Leading.ts"
import { readWallClock } from "./Marks.ts"
import { Problem } from "./Problem.ts"
import { lookEveryMs } from "./Silence.ts"
import { Succession } from "./Succession.ts"

export interface BackupOptions {
  readonly bucket: Bucket
  /** Where the chain is replayed before it becomes a node's state. */
  readonly scratch: Scratch
  /** A smaller chain gets no new snapshot. Default: 16 MiB. */
  readonly leastChainBytes?: number | undefined
}

const requestMs = 10_000
/** A start waits no longer for the bucket's first answer. */
const probeMs = 2000

/** A chain for long work, and for commands. */
export const openChain = (bucket: Bucket): Chain => new Chain(withRetries(withTimeLimits(bucket, requestMs)))

/** A sole ephemeral voter may have sealed the chain, or only just claimed it. It leads only after another record. */
const reopen = Effect.fnUntraced(function*(
  { appender, node, permit, problems: { appending } }: LeadingParts
): Effect.fn.Return<void, Replaced | StorageFailed> {
  appender.begin(node.state.term)
  const attempt = Effect.flatMap(appender.findTail, (tail) => {
    permit.allowsLease(tail.leaseMs)
    return appender.append(tail, 0)
  })
  while (true) {
    const result = yield* Effect.result(attempt)
    if (result._tag === "Success" && result.success) break
    if (result._tag === "Success") continue
    const { failure } = result
    if (failure._tag === "Replaced" || failure._tag === "StorageFailed") return yield* failure
    yield* appending.note("this node may have sealed its backup, so it serves only once it has written there", failure)
    yield* Effect.sleep(lookEveryMs)
  }
  yield* appending.clear()
  permit.mayCampaign = true
  node.offer({ _tag: "ElectionDue" })
})

const writeWhileLeading = Effect.fnUntraced(function*(
  parts: LeadingParts
): Effect.fn.Return<never, Replaced | StorageFailed> {
  const { node: { state }, permit, problems } = parts
  const { conditions, log, machine } = state
  if (!permit.mayCampaign) yield* reopen(parts)
  while (true) {
    yield* conditions.until(() => state.leadership !== null && log.termAt(machine.applied) === state.term)
    const { leadership } = state
    // The roles must not wait for what follows.
    yield* Effect.yieldNow
    if (state.leadership !== leadership) continue
    yield* Effect.raceFirst(new Leading(parts).run, conditions.until(() => state.leadership !== leadership))
    for (const problem of [problems.appending, problems.keeping]) yield* problem.clear()
  }
})

const describe = ({ appender, node, problems }: LeadingParts, others: Problem): Omit<BackupStatus, "url"> => {
  const { marks: { oldest }, tail } = appender
  const problem = problems.appending.text ?? problems.keeping.text ?? others.text
  if (node.state.leadership === null) return { ageMs: null, revision: null, problem }
  const ageMs = oldest === undefined ? 0 : Math.max(0, readWallClock(node.clock) - oldest.at)
  return { ageMs, revision: tail?.base == null ? null : tail.moment.revision as Revision, problem }
}

const readTimes = (input: SettingsInput) =>
  Effect.fromResult(Setting.resolve(backupSettings, input)).pipe(
    Effect.mapError((flaw) => new InvalidRequest({ message: `invalid settings: ${flaw}` })),
    Effect.map(({ backupKeep, takeoverAfter }) => ({
      keepMs: Duration.toMillis(backupKeep),
      takeoverMs: takeoverAfter === null ? null : Math.ceil(Duration.toMillis(takeoverAfter))
    }))
  )

/** A new node refuses a bucket that can never work. One with data starts in any case, and reports the problem. */
const refuseUnusable = (chain: Chain): Effect.Effect<void, InvalidRequest> =>
  chain.probe.pipe(
    Effect.timeoutOption(probeMs),
    Effect.catch(({ isTransient, message }) => isTransient ? Effect.void : new InvalidRequest({ message })),
    Effect.asVoid
  )

const stopNode = (node: RaftNode, error: Replaced | StorageFailed): Effect.Effect<void> => {
  const reason = error._tag === "StorageFailed" ? error : outdatedData(error.message)
  return Effect.andThen(
    Effect.logError(`this node is stopping: ${reason.message}`),
    Effect.sync(() => node.fail(reason))
  )
}

export const backupTo = ({ bucket, leastChainBytes = 16 * 1024 * 1024, scratch }: BackupOptions): MakeBackup =>
  Effect.fnUntraced(function*(input) {
    const [logStore, clock, times] = [yield* LogStore, yield* Clock.Clock, yield* readTimes(input)]
    const { takeoverMs } = times
    const isEphemeral = input.ephemeral === true
    const chain = new Chain(withTimeLimits(bucket, Math.min(requestMs, (takeoverMs ?? Infinity) / 4)))
    if ((yield* logStore.recover).last === 0) yield* refuseUnusable(chain)
    const makeProblem = () => new Problem(() => monotonicMs(clock))
    const [appending, keeping, waiting] = [makeProblem(), makeProblem(), makeProblem()]
    let running: LeadingParts | null = null
    const permit = new Permit(takeoverMs !== null, () => ({ url: bucket.url, ...describe(running!, waiting) }))
    permit.mayCampaign = !isEphemeral
    yield* Effect.addFinalizer(() => running === null ? Effect.void : closeChain(running, isEphemeral))
    const start = Effect.fnUntraced(function*(node: RaftNode) {
      const { conditions, ownMembership } = node.state
      const common = { ...times, node, chain, patient: openChain(bucket), permit, isEphemeral }
      const appender = new Appender({ ...common, logStore })
      const parts = running = { ...common, appender, leastChainBytes, problems: { appending, keeping } }
      permit.mayCampaign ||= !ownMembership.isSoleVoter
      const run = conditions.until(() => node.state.clusterId !== null).pipe(
        Effect.andThen(Effect.andThen(Effect.yieldNow, waiting.clear())),
        Effect.andThen(() => Effect.raceFirst(writeWhileLeading(parts), watchWithoutLeader(common, waiting))),
        Effect.catchDefect((cause) =>
          new StorageFailed({ message: `the backup's program failed: ${String(cause)}`, cause })
        ),
        Effect.catch((error) => stopNode(node, error))
      )
      yield* Effect.forkScoped(
        Effect.annotateLogs(Effect.raceFirst(run, Effect.ignore(node.stopped)), "node", node.state.id)
      )
      return new Succession({ ...common, scratch }, chain, waiting)
    })
    return { permit, start }
  })
