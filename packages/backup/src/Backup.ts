/** Assembles the continuous backup of one node (`docs/internals/decisions/0022-the-chain-in-a-bucket.md`). */
import { InvalidRequest, LogStore, type Revision, type SettingsInput, StorageFailed } from "@distkv/core"
import {
  backupSettings,
  type BackupStatus,
  type Bucket,
  type MakeBackup,
  monotonicMs,
  type NoteFile,
  outdatedData,
  Permit,
  type RaftNode,
  Setting
} from "@distkv/core/internal/backup"
import { Clock, Duration, Effect } from "effect"
import { Appender } from "./Appender.ts"
import { Chain } from "./chain/Chain.ts"
import { withRetries, withTimeLimits } from "./chain/Patience.ts"
import { closeChain } from "./Closing.ts"
import { Comparison } from "./Comparison.ts"
import type { Scratch } from "./Epoch.ts"
import { watchWithoutLeader } from "./Leaderless.ts"
import { Leading, type LeadingParts } from "./Leading.ts"
import { isWritingLeader } from "./LogReading.ts"
import { Problem } from "./Problem.ts"
import type { Replaced } from "./Replacement.ts"
import { lookEveryMs } from "./Silence.ts"
import { describeSilence, StartWaits } from "./StartWaits.ts"
import { Succession } from "./Succession.ts"

export interface BackupOptions {
  readonly bucket: Bucket
  /** The option `cluster`. */
  readonly name: string | null
  readonly noteFile: NoteFile
  /** Where the chain is replayed before it becomes a node's state. */
  readonly scratch: Scratch
  /** A smaller chain gets no new snapshot. Default: 16 MiB. */
  readonly leastChainBytes?: number | undefined
}

const requestMs = 10_000
/** A start waits no longer for the bucket's first answer. */
const probeMs = 2000

const withoutTakeover = "ephemeral and backup are set without takeoverAfter, so after a crash of most voters, new " +
  'ones wait for an operator. Set takeoverAfter to "30s" to let them start by themselves, or to "never" to keep this'

/** A chain for long work, and for commands. */
export const openChain = (bucket: Bucket, name?: string | null): Chain =>
  new Chain(withRetries(withTimeLimits(bucket, requestMs)), name)

/** A sole ephemeral voter may have sealed the chain, or only just claimed it. It leads only after another record. */
const reopen = Effect.fnUntraced(function*(
  { appender, node, patient, permit, problems: { appending } }: LeadingParts
): Effect.fn.Return<void, Replaced | StorageFailed> {
  appender.begin(node.state.term)
  const attempt = Effect.flatMap(appender.findTail, (tail) => {
    permit.allowsLease(tail.leaseMs)
    return appender.append(tail, 0)
  })
  const waits = new StartWaits(node.state.parts.clock)
  while (true) {
    const result = yield* Effect.result(waits.during(describeSilence(patient), attempt))
    if (result._tag === "Success" && result.success) break
    if (result._tag === "Success") continue
    const { failure } = result
    if (failure._tag === "Replaced" || failure._tag === "StorageFailed") return yield* failure
    yield* appending.note("this node may have sealed its backup, so it serves only once it has written there", failure)
    yield* Effect.sleep(lookEveryMs)
  }
  yield* appending.clear()
  node.offer({ _tag: "CampaignPermitted", isPermitted: true })
  node.offer({ _tag: "ElectionDue" })
})

const writeWhileLeading = Effect.fnUntraced(function*(
  parts: LeadingParts
): Effect.fn.Return<never, Replaced | StorageFailed> {
  const { node: { state }, permit, problems } = parts
  const { conditions, ownMembership } = state
  if (!permit.mayCampaign && ownMembership.isSoleVoter) yield* reopen(parts)
  while (true) {
    yield* conditions.until(() => isWritingLeader(parts.node))
    const { leadership } = state
    // The roles must not wait for what follows.
    yield* Effect.yieldNow
    if (state.leadership !== leadership) continue
    yield* Effect.raceFirst(new Leading(parts).run, conditions.until(() => state.leadership !== leadership))
    for (const problem of [problems.appending, problems.keeping]) yield* problem.clear()
  }
})

const describe = ({ appender, node, permit, problems }: LeadingParts, others: Problem): Omit<BackupStatus, "url"> => {
  const [{ marks, tail }, { machine, parts: { clock } }] = [appender, node.state]
  const problem = problems.appending.text ?? problems.keeping.text ?? others.text
  if (node.state.leadership === null) return { ageMs: null, revision: null, problem }
  const oldest = marks.findAfter(permit.uploadedIndex)
  const ageMs = Math.max(
    oldest === undefined ? 0 : appender.clock.now() - oldest.at,
    Math.floor(clock() - (permit.waitingSince ?? Infinity)),
    0
  )
  const revision = tail?.base == null
    ? null
    : tail.last.index >= machine.applied
    ? machine.revision
    : tail.moment.revision
  return { ageMs, revision: revision as Revision | null, problem }
}

const readTimes = (input: SettingsInput) =>
  Effect.fromResult(Setting.resolve(backupSettings, input)).pipe(
    Effect.mapError((flaw) => new InvalidRequest({ message: `invalid settings: ${flaw}` })),
    Effect.map(({ backupInterval, backupKeep, takeoverAfter }) => ({
      intervalMs: Duration.toMillis(backupInterval),
      keepMs: Duration.toMillis(backupKeep),
      takeoverMs: takeoverAfter === null ? null : Math.ceil(Duration.toMillis(takeoverAfter))
    }))
  )

/** A new node refuses a bucket that can never work. One with data starts in any case, and reports the problem. */
const refuseUnusable = (chain: Chain): Effect.Effect<void, InvalidRequest> =>
  Effect.andThen(chain.probe, chain.readTail).pipe(
    Effect.timeoutOption(probeMs),
    // Founding and appending meet the other errors again, and report them.
    Effect.catch((error) => {
      const isLasting = error._tag === "BucketFailed" ? !error.isTransient : error.isOfOtherName === true
      return isLasting ? new InvalidRequest({ message: error.message }) : Effect.void
    }),
    Effect.asVoid
  )

const stopNode = (node: RaftNode, error: Replaced | StorageFailed): Effect.Effect<void> => {
  const reason = error._tag === "StorageFailed" ? error : outdatedData(error.message)
  return Effect.andThen(
    Effect.logError(`this node is stopping: ${reason.message}`),
    Effect.sync(() => node.fail(reason))
  )
}

export const backupTo = (
  { bucket, leastChainBytes = 16 * 1024 * 1024, name, noteFile, scratch }: BackupOptions
): MakeBackup =>
  Effect.fnUntraced(function*(input) {
    const [logStore, clock, times] = [yield* LogStore, yield* Clock.Clock, yield* readTimes(input)]
    const { takeoverMs } = times
    const isEphemeral = input.ephemeral === true
    const chain = new Chain(withTimeLimits(bucket, Math.min(requestMs, (takeoverMs ?? Infinity) / 4)), name)
    const [{ identity, last }, note] = [yield* logStore.recover, yield* noteFile.read]
    if (last === 0) yield* refuseUnusable(chain)
    if (isEphemeral && input.takeoverAfter == null) yield* Effect.logWarning(withoutTakeover)
    const makeProblem = () => new Problem(() => monotonicMs(clock))
    const [appending, keeping, waiting] = [makeProblem(), makeProblem(), makeProblem()]
    let running: LeadingParts | null = null
    const permit = new Permit(
      takeoverMs !== null,
      () => ({ url: bucket.url, ...describe(running!, waiting) }),
      isEphemeral && input.backupInterval == null
    )
    permit.mayCampaign = !isEphemeral
    permit.awaitsComparison = identity?.clusterId != null
    yield* Effect.addFinalizer(() => running === null ? Effect.void : closeChain(running, isEphemeral))
    const start = Effect.fnUntraced(function*(node: RaftNode) {
      const { conditions, ownMembership } = node.state
      const common = { ...times, node, chain, patient: openChain(bucket, name), permit, isEphemeral }
      const comparison = new Comparison({ ...common, logStore, noteFile }, note, last)
      const appender = new Appender({ ...common, comparison, logStore })
      const parts = running = { ...common, appender, leastChainBytes, problems: { appending, keeping } }
      if (!ownMembership.isSoleVoter) node.offer({ _tag: "CampaignPermitted", isPermitted: true })
      const run = conditions.until(() => node.state.clusterId !== null).pipe(
        Effect.andThen(Effect.andThen(Effect.yieldNow, waiting.clear())),
        Effect.andThen(() =>
          Effect.all([comparison.run, writeWhileLeading(parts), watchWithoutLeader(common, waiting)], {
            concurrency: 3
          })
        ),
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
